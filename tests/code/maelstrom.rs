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
    deaf.test("-w g-set --node-count 2 --time-limit 2").expect(1, &["no handler for “gossip”"]);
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
