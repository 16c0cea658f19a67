//! The meanings of the words in a label. Each word is read on its own, so that no word hides another.

use super::words::{before, fold_accents, has_word, is_listed, split, starts_with_digit, words};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// A word that fits any label.
    Filler,
    /// Any call, or the protocol of one.
    Traffic,
    Negation,
    Condition,
    Failure,
    Required,
    Optional,
    Synchronous,
    Asynchronous,
    /// A message that usually needs no reply.
    Notice,
    /// A call whose result the caller needs.
    Query,
    Read,
    Write,
    ReadMethod,
    WriteMethod,
    Share,
    /// Sending a job or a record, or possibly something else.
    Produce,
    Consume,
    /// Producing or consuming that only a queue supports.
    Queueing,
    Primary,
    Replica,
    Fallback,
    /// Either a fallback or a copy of data.
    Backup,
    /// Data that is copied out for later use.
    Export,
    Telemetry,
    /// Monitoring, deploying or configuring.
    Control,
    AsDrawn,
    Reversed,
    NoRequests,
    AllRequests,
    SomeRequests,
}

/// A word may have several meanings.
const VOCABULARY: &[(Meaning, &str)] = &[
    (Meaning::Filler, "a the and or via to from for of in over with is it only all best fire use send data copy job"),
    (Meaning::Filler, "task message some as"),
    (Meaning::Traffic, "http https grpc rpc rest graphql tcp udp tls mtls ssl ws wss websocket json sql jdbc amqp"),
    (Meaning::Traffic, "api port call request query queries forward proxy route traffic round robin get post put"),
    (Meaning::Traffic, "patch delete cache aside through miss lookup login logout"),
    (Meaning::Negation, "no not non never without dont doesnt"),
    (Meaning::Condition, "if when on upon after"),
    (Meaning::Failure, "fail failure error down unavailable outage timeout timesout"),
    (Meaning::Required, "required critical essential mandatory"),
    (Meaning::Optional, "optional effort besteffort noncritical 可选"),
    (Meaning::Synchronous, "sync synchronous block wait await"),
    (Meaning::Asynchronous, "async asynchronous forget background nonblocking 异步 非同期"),
    (Meaning::Notice, "notify notifies emit event webhook"),
    (Meaning::Query, "get query queries fetch"),
    (Meaning::Read, "read readonly select 读 讀 読み"),
    (Meaning::Write, "write insert update upsert 写 寫 書き"),
    (Meaning::ReadMethod, "get"),
    (Meaning::WriteMethod, "post put patch delete"),
    (Meaning::Produce, "enqueue publish produce push lpush rpush xadd 入队"),
    (Meaning::Consume, "dequeue consume subscribe poll pull pop claim blpop brpop xread 消费"),
    (Meaning::Queueing, "enqueue dequeue consume 入队 消费"),
    (Meaning::Primary, "primary master main leader writer default preferred"),
    (Meaning::Replica, "replica replicate replication slave standby secondary follower reader readonly failover"),
    (Meaning::Replica, "mirror dr 从 レプリカ"),
    (Meaning::Fallback, "fallback fallsback failover standby secondary spare alternate alternative 备用"),
    (Meaning::Backup, "backup 备份"),
    (Meaning::Export, "archive archival snapshot dump export analytics etl cdc datawarehouse datalake 归档"),
    (Meaning::Telemetry, "log logging metric trace telemetry 日志"),
    (Meaning::Control, "health healthcheck heartbeat scrape control deploy provision 监控 監視"),
    (Meaning::AsDrawn, "asdrawn"),
    (Meaning::Reversed, "reversed"),
    (Meaning::NoRequests, "norequest"),
    (Meaning::AllRequests, "allrequest"),
    (Meaning::SomeRequests, "somerequest"),
];

/// The meanings that a negation turns into each other.
const OPPOSITES: [(Meaning, Meaning); 2] =
    [(Meaning::Required, Meaning::Optional), (Meaning::Synchronous, Meaning::Asynchronous)];

/// Of the meanings in a row, the last one in a label holds, so that an answer overrides the words before it.
const RIVALS: [&[Meaning]; 3] = [
    &[Meaning::Required, Meaning::Optional, Meaning::Fallback],
    &[Meaning::Synchronous, Meaning::Asynchronous],
    &[Meaning::AsDrawn, Meaning::Reversed, Meaning::NoRequests],
];

/// The endings of inflected words, and what replaces each in the listed form.
const ENDINGS: [(&str, &str); 7] =
    [("", ""), ("es", ""), ("ed", ""), ("ed", "e"), ("ing", ""), ("ing", "e"), ("ly", "")];

/// A set of meanings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Meanings(u32);

impl Meanings {
    /// Returns the meanings of all words of a label.
    pub fn of(label: &str) -> Meanings {
        let mut all = Meanings::default();
        let mut is_condition = false;
        let mut has_verb = false;
        for part in split(label, ";") {
            let mut is_optional = false;
            for Term { meanings, .. } in terms(part) {
                for rival in RIVALS.into_iter().filter(|rivals| meanings.has_any(rivals)).flatten() {
                    all.0 &= !(1 << *rival as u32);
                }
                // "If Stripe fails" describes a fallback, but "retry on failure" does not.
                is_condition |= meanings.has(Meaning::Condition) && !has_verb;
                has_verb |= !meanings.has_any(&[Meaning::Filler, Meaning::Traffic]);
                all.extend(meanings);
                all.add_if(is_condition && meanings.has(Meaning::Failure), &[Meaning::Fallback]);
                is_optional |= meanings.has(Meaning::Optional);
            }
            // What is called a fallback can be optional too. A correction follows a semicolon, and so still overrides it.
            let is_both = is_optional && has_word(part, "fallback") && !all.has(Meaning::Required);
            all.add_if(is_both, &[Meaning::Fallback, Meaning::Optional]);
        }
        all
    }

    pub fn has(self, meaning: Meaning) -> bool {
        self.0 & (1 << meaning as u32) != 0
    }

    pub fn has_any(self, meanings: &[Meaning]) -> bool {
        meanings.iter().any(|meaning| self.has(*meaning))
    }

    pub fn overlaps(self, other: Meanings) -> bool {
        self.0 & other.0 != 0
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub fn add_if(&mut self, condition: bool, meanings: &[Meaning]) {
        for meaning in meanings {
            self.0 |= u32::from(condition) << *meaning as u32;
        }
    }

    pub fn extend(&mut self, other: Meanings) {
        self.0 |= other.0;
    }
}

/// A word in lowercase, or two that belong together, such as "fall back", "not required" or "reversed payments".
pub struct Term {
    pub text: String,
    /// Empty if it is unknown.
    pub meanings: Meanings,
}

/// Returns the terms of a label, without its paths and the name after "fallback for".
pub fn terms(label: &str) -> Vec<Term> {
    split(label, ",;").into_iter().flat_map(clause_terms).collect()
}

fn clause_terms(clause: &str) -> Vec<Term> {
    let mut terms = Vec::new();
    let tokens = split(clause, " \n()");
    for (index, token) in tokens.iter().enumerate() {
        if token.starts_with('/') || matches!(tokens[..index], [.., "fallback", "for"]) {
            continue;
        }
        for word in words(token) {
            push_word(&mut terms, word);
        }
        // Other scripts have no spaces between their words.
        let rest: String = fold_accents(token).chars().filter(|c| c.is_alphabetic() && !c.is_ascii()).collect();
        if !rest.is_empty() {
            push_word(&mut terms, rest);
        }
        if token.contains('%') {
            terms.push(Term { text: (*token).to_owned(), meanings: Meanings(1 << Meaning::Share as u32) });
        }
    }
    terms
}

fn push_word(terms: &mut Vec<Term>, word: String) {
    let own = look_up(&word);
    if let Some(previous) = terms.last_mut() {
        let joined = previous.text.clone() + &word;
        let is_compound = joined.bytes().all(|byte| byte.is_ascii_alphabetic());
        let mut meanings = if is_compound { look_up(&joined) } else { Meanings::default() };
        let is_negated = previous.meanings.has(Meaning::Negation);
        for (one, other) in OPPOSITES {
            meanings.add_if(is_negated && own.has(one), &[other]);
            meanings.add_if(is_negated && own.has(other), &[one]);
        }
        if is_negated || !meanings.is_empty() || previous.meanings.has(Meaning::Reversed) && own.is_empty() {
            previous.text = format!("{} {word}", previous.text);
            previous.meanings = meanings;
            return;
        }
    }
    terms.push(Term { text: word, meanings: own });
}

fn look_up(word: &str) -> Meanings {
    let mut meanings = Meanings::default();
    meanings.add_if(word.bytes().all(|byte| byte.is_ascii_digit()), &[Meaning::Filler]);
    for (ending, replacement) in ENDINGS {
        let Some(stem) = word.strip_suffix(ending) else { continue };
        if !meanings.is_empty() {
            break;
        }
        let stem = stem.to_owned() + replacement;
        for (meaning, list) in VOCABULARY {
            meanings.add_if(if stem.is_ascii() { is_listed(list, &stem) } else { has_word(&stem, list) }, &[*meaning]);
        }
    }
    meanings
}

/// Returns the meanings of the word that gives a node a role, such as "standby". "Postgres with a standby" and
/// "Orders DB (2 replicas)" have none, because they include their replicas.
pub fn role_in(label: &str) -> Meanings {
    let terms = terms(before(label, "+"));
    let mut is_counted = false;
    for (index, Term { text, meanings }) in terms.iter().enumerate() {
        if text == "with" {
            break;
        }
        // A "followers table" is about followers.
        let is_subject =
            index == 0 && terms.get(1).is_some_and(|next| next.text.len() > 1 && !next.text.starts_with('x'));
        // "Search: twenty replicas" describes the node, unlike "Postgres: read replicas".
        let is_detail =
            index > 0 && !terms[index - 1].meanings.has(Meaning::Read) && !has_word(before(label, ",:(\n"), text);
        let is_other = text.ends_with('s') && (is_counted || is_subject || is_detail);
        if !is_other && meanings.has_any(&[Meaning::Primary, Meaning::Replica, Meaning::Fallback, Meaning::Backup]) {
            return *meanings;
        }
        is_counted |= index > 0 && starts_with_digit(text);
    }
    Meanings::default()
}
