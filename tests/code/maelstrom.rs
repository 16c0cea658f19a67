//! Where `faultline test` must agree with Maelstrom and Node.js, or say that it does not.

use crate::project::Project;

const ECHO: &str = "-w echo --node-count 1 --time-limit 2";

/// Returns a program that answers each request `b` with `fields`, and prints the message `m` as `line`.
fn server(fields: &str, line: &str) -> String {
    format!(
        "const state = {{}};
        require('readline').createInterface({{ input: process.stdin }}).on('line', async (text) => {{
            const {{ src, dest, body: b }} = JSON.parse(text);
            const fields = b.type === 'init' ? {{}} : {fields};
            const m = {{ src: dest, dest: src, body: {{ type: b.type + '_ok', in_reply_to: b.msg_id, ...fields }} }};
            console.log({line});
        }});"
    )
}

fn plain(fields: &str) -> Project {
    Project::new(server(fields, "JSON.stringify(m)"))
}

#[test]
fn output_that_maelstrom_rejects_gets_a_warning() {
    for (line, warning) in [
        ("JSON.stringify({ ...m, body: { ...m.body, more: 1 } })", r#"the extra field "more" in echo_ok"#),
        ("JSON.stringify({ ...m, body: { ...m.body, msg_id: null } })", "the msg_id null"),
        ("JSON.stringify(m) + '\\n'", "an empty line"),
        ("JSON.stringify({ ...m, src: '' })", r#"the src """#),
        ("JSON.stringify({ ...m, time: 1 })", r#"the key "time""#),
        ("JSON.stringify({ ...m, id: null })", "the id null"),
        (r#"JSON.stringify(m).replace(/_to":\d+/, '$&.0')"#, "such as 1.0"),
    ] {
        Project::new(server("{ echo: b.echo }", line)).test(ECHO).expect(0, &["Maelstrom would reject", warning]);
    }
    assert!(!plain("{ echo: b.echo }").test(ECHO).success().contains("Maelstrom"));
}

#[test]
fn a_stricter_rule_says_so() {
    let stray = "JSON.stringify(m) + (b.echo ? '\\n' + JSON.stringify({ ...m, body: { type: 'done' } }) : '')";
    Project::new(server("{ echo: b.echo }", stray)).test(ECHO).expect(1, &["stricter than Maelstrom's"]);
    assert!(!plain("{ echo: 1 }").test(ECHO).text().contains("stricter"));
}

#[test]
fn the_command_that_a_pass_suggests_finds_more() {
    let node = "const node = require('faultline/node'), seen = [];
        node.on('gossip', ({ body }) => seen.push(body.element));
        node.on('read', (request) => node.reply(request, { type: 'read_ok', value: seen }));
        node.on('add', (request) => {
            node.ids.forEach((id) => node.send(id, { type: 'gossip', element: request.body.element }));
            node.reply(request, { type: 'add_ok' });
        });";
    let project = Project::new(node);
    let result = project.test("-w g-set --node-count 2 --time-limit 2").expect(0, &["Not tried: ", "partitions"]);
    let command = result.stdout.lines().find_map(|line| line.strip_prefix("  faultline ")).unwrap();
    project.run(command).expect(1, &["no-lost-values"]);
    let deaf = Project::new(node.replace("on('gossip'", "on('gosip'"));
    deaf.test("-w g-set --node-count 2 --time-limit 2")
        .expect(1, &["\nPossibly unrelated: n", "no handler for \"gossip\""]);
}

#[test]
fn values_repeat_and_a_poll_can_be_empty() {
    let drops_zero = "b.type === 'read' ? { value: state[b.key] ?? null }
        : b.type === 'cas' && state[b.key] !== b.from ? { type: 'error', code: 22 }
        : (state[b.key] = (b.value ?? b.to) || state[b.key] || 0, {})";
    let options = "-w lin-kv --node-count 1 --time-limit 10 --rate 20";
    plain(drops_zero).test(options).expect(1, &["linearizable-keys"]);
    plain(&drops_zero.replace(" || state[b.key] || 0", "")).test(options).success();
    plain("({ msgs: Object.values(b.offsets).reduce(Math.min) })")
        .test("-w kafka --time-limit 1")
        .expect(1, &["empty array"]);
}

#[test]
fn dirty_writes_fail_challenge_6b() {
    let transaction = |pause: &str| {
        plain(&format!(
            "{{ txn: await (async () => {{
                for (const op of b.txn) {{ if (op[0] === 'w') state[op[1]] = op[2]; else op[2] = state[op[1]] ?? null; {pause} }}
                return b.txn;
            }})() }}"
        ))
    };
    let options = "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency-models read-uncommitted";
    let pause = "await new Promise((done) => setTimeout(done, 1));";
    transaction(pause).test(options).expect(1, &["a dirty write", "stricter than Maelstrom's"]);
    transaction("").test(&format!("{options} --time-limit 2")).success();
}

#[test]
fn the_other_options_in_its_documentation_are_accepted() {
    let project = plain("{ txn: b.txn }").with("nodes", "a\n\nb\n");
    let options = "-w txn-list-append --time-limit 1 --rate 0 --nodes-file nodes --no-ssh --consistency-models strong-serializable";
    project.test(options).expect(3, &["on 2 nodes", "INCONCLUSIVE"]);
}

#[test]
fn a_chunk_of_input_is_not_a_line() {
    let program = |lines: &str| {
        Project::new(format!(
            "process.stdin.on('data', (chunk) => {lines}.forEach((line) => {{
                const {{ src, dest, body: b }} = JSON.parse(line);
                console.log(JSON.stringify({{ src: dest, dest: src, body: {{ type: b.type + '_ok', in_reply_to: b.msg_id, echo: b.echo }} }}));
            }}));"
        ))
    };
    program("[chunk]").test(ECHO).expect(1, &["Read it with readline"]);
    program("String(chunk).trim().split('\\n')").test(ECHO).success();
}

#[test]
fn a_missing_await_and_endless_retries_get_hints() {
    let program = |call: &str| {
        Project::new(format!(
            "const node = require('faultline/node'), call = () => node.rpc('n0', {{ type: 'ping' }}, 100), retry = () => call().catch(retry);
            node.on('ping', () => {{}});
            node.on('echo', (request) => {{ {call}; node.reply(request, {{ type: 'echo_ok', echo: request.body.echo }}); }});"
        ))
    };
    program("call()").test(ECHO).expect(1, &["Is an await missing?"]);
    program("retry()").test(ECHO).expect(0, &["no node replied to any request"]);
    let result = program("node.send('n0', { type: 'ping' }); missing()").test(&format!("{ECHO} --json")).json();
    assert_eq!(result["statistics"]["server_messages"], 1);
}

#[test]
fn a_folder_is_required_by_the_main_of_its_package() {
    let project = Project::new("require('./lib')").with("lib/package.json", r#"{ "main": "./src/echo" }"#);
    project.with("lib/src/echo.js", server("{ echo: b.echo }", "JSON.stringify(m)")).test(ECHO).success();
}

#[test]
fn replies_that_only_one_workload_rejects_get_a_warning() {
    let broadcast = "b.type === 'read' ? { messages: state.seen ?? [], value: 0 }
        : b.type === 'broadcast' ? ((state.seen ??= []).push(b.message), {}) : {}";
    plain(broadcast)
        .test("-w broadcast --node-count 1 --time-limit 2")
        .expect(0, &[r#"extra field "value" in read_ok"#]);
    let log = "b.type === 'list_committed_offsets' ? { offsets: { [b.keys[0]]: null } } : { type: 'error', code: 11 }";
    let result = plain(log).test("-w kafka --node-count 1 --time-limit 2 --rate 20");
    assert!(result.text().contains("null in the offsets of list_committed_offsets_ok"), "{}", result.text());
}

/// Returns a store on one node. `refuses` decides whether a write that took effect gets error 11.
fn store(refuses: &str) -> String {
    format!(
        "b.type !== 'write' && !(b.key in state) ? {{ type: 'error', code: 20 }}
        : b.type === 'read' ? {{ value: state[b.key] }}
        : b.type === 'cas' && state[b.key] !== b.from ? {{ type: 'error', code: 22 }}
        : (state[b.key] = b.value ?? b.to, {refuses} ? {{ type: 'error', code: 11 }} : {{}})"
    )
}

const STORE: &str = "-w lin-kv --node-count 1 --rate 20 --time-limit 10";

#[test]
fn a_refused_write_that_took_effect_is_in_the_evidence() {
    let project = plain(&store("b.type === 'write' && b.msg_id % 10 === 0"));
    project.test(STORE).expect(1, &["had taken effect", r#""code":11"#]);
}

#[test]
fn a_missing_value_is_not_called_null_and_only_a_refusal_is_stricter() {
    let forgets = format!("b.type === 'read' ? {{ type: 'error', code: 20 }} : {}", store("false"));
    plain(&forgets).test(STORE).expect(1, &["found no value", "stricter than Maelstrom's"]);
    let invents = format!("b.type === 'read' ? {{ value: 77777 }} : {}", store("false"));
    assert!(!plain(&invents).test(STORE).expect(1, &["77777"]).text().contains("stricter"));
}

#[test]
fn a_store_that_stops_answering_gets_a_remark() {
    let stops = format!("b.msg_id > 30 ? {{ type: 'error', code: 11 }} : {}", store("false"));
    plain(&stops).test(STORE).expect(0, &["No request succeeded after 1."]);
    assert!(!plain(&store("false")).test(STORE).success().contains("No request"));
}

#[test]
fn a_read_of_a_later_append_is_not_called_stricter() {
    let lists = |read: &str| {
        plain(&format!(
            "{{ txn: b.txn.map(([f, key, value]) => (f === 'r' ? [f, key, {read}] : ((state[key] ??= []).push(value), [f, key, value]))) }}"
        ))
    };
    let options = "-w txn-list-append --node-count 1 --rate 50 --time-limit 5 --consistency-models PL-2";
    let text = lists("state[key] ?? null").test(options).expect(1, &["its own earlier appends"]).text();
    assert!(!text.contains("stricter") && !text.contains("\"…"), "{text}");
    lists("null").test(options).expect(1, &["its own earlier appends", "stricter than Maelstrom's"]);
}

#[test]
fn a_slow_program_ends_at_its_timeout() {
    let busy = "setInterval(() => JSON.stringify(Array(1e5).fill(1)), 10);";
    let project = Project::new(format!("{busy} {}", server("{ echo: b.echo }", "JSON.stringify(m)")));
    project.test("-w echo --node-count 1 --timeout 0.5").expect(3, &["INCONCLUSIVE", "--timeout"]);
}
