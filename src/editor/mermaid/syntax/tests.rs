use serde_json::{Value, json};

use super::super::source;
use super::*;

fn read(text: &str) -> Result<Flowchart, DiagramError> {
    parse(&source::find(text).expect(text)?)
}

fn flowchart(statements: &str) -> Flowchart {
    read(&format!("graph LR\n{statements}")).expect(statements)
}

fn arrows(chart: &Flowchart) -> String {
    let arrow = |edge: &Edge| format!("{}>{}", chart.nodes[edge.from].id, chart.nodes[edge.to].id);
    chart.edges.iter().map(arrow).collect::<Vec<_>>().join(" ")
}

/// The fixture is written by `tools/mermaid-graphs.mjs`.
#[test]
fn generated_flowcharts_give_the_same_graph_as_mermaid() {
    let fixture = include_str!("../../../../tests/fixtures/mermaid-graphs.json");
    let cases: Vec<(String, Value, Value)> = serde_json::from_str(fixture).expect("a list of cases");
    assert!(cases.len() >= 250);
    let graph = |chart: Flowchart| {
        let node = |node: &Node| {
            let subgraph = node.subgraph.map_or("", |index| &chart.subgraphs[index].title);
            let label = if node.label == node.id { "" } else { &node.label };
            json!([node.id, label, format!("{:?}", node.shape), subgraph])
        };
        let edge = |edge: &Edge| {
            json!([edge.from, edge.to, format!("{:?}", edge.heads), u8::from(edge.is_dotted), edge.label])
        };
        json!([chart.nodes.iter().map(node).collect::<Value>(), chart.edges.iter().map(edge).collect::<Value>()])
    };
    let mut differences = Vec::new();
    for (text, nodes, edges) in cases {
        let actual = read(&text).map_or_else(|error| json!(format!("{error:?}")), graph);
        let expected = json!([nodes, edges]);
        if actual != expected {
            differences.push(format!("{text}\nactual:  {actual}\nMermaid: {expected}"));
        }
    }
    assert!(differences.is_empty(), "{} differ:\n{}", differences.len(), differences.join("\n\n"));
}

#[test]
fn a_semicolon_ends_a_skipped_statement() {
    for skipped in [
        "style api stroke-width:2px",
        "style api fill:#f9f; stroke-width:2px; color: rgb(0, 0, 0)",
        "classDef blue fill:#eef,stroke:#33a",
        "linkStyle 0 stroke:red",
        "click api \"https://example.org/a;b\" \"c; d\"",
        "click api call show(a;b)",
        "direction TB",
    ] {
        let chart = flowchart(&format!("users-->api; {skipped}; api-->db[(Postgres)]"));
        assert_eq!((&*arrows(&chart), chart.nodes.len()), ("users>api api>db", 3), "{skipped}");
    }
    assert_eq!(arrows(&flowchart("accTitle:a; b --> c\nd --> e")), "d>e");
}

#[test]
fn an_arrow_has_its_heads_stroke_and_label() {
    for (arrow, heads, is_dotted, label) in [
        ("--x", Heads::One, false, ""),
        ("--o", Heads::One, false, ""),
        (" --x|timeout| ", Heads::One, false, "timeout"),
        (" o--o", Heads::Both, false, ""),
        (" x--> ", Heads::One, false, ""),
        ("-.-", Heads::None, true, ""),
        (" -.optional.-> ", Heads::One, true, "optional"),
        ("-->|/orders/*|", Heads::One, false, "/orders/*"),
        (" --order placed--> ", Heads::One, false, "order placed"),
        (" --x--> ", Heads::One, false, "x"),
        (" -- hello--> ", Heads::One, false, "hello"),
    ] {
        let chart = flowchart(&format!("api{arrow}auth\nworker-->db"));
        let edge = &chart.edges[0];
        assert_eq!(arrows(&chart), "api>auth worker>db", "{arrow}");
        assert_eq!((edge.heads, edge.is_dotted, &*edge.label), (heads, is_dotted, label), "{arrow}");
    }
}

#[test]
fn an_arrow_may_start_the_next_line() {
    let chart = flowchart("web\n  --> api\n%% storage\n  <--> mermaid\nx-->y");
    assert_eq!(arrows(&chart), "web>api api>mermaid x>y");
    assert_eq!(arrows(&read("~~~mermaid\ngraph LR\na\n~~~ b --> c\n~~~\nText").expect("valid")), "b>c");
    assert_eq!(chart.edges.iter().map(|edge| edge.line).collect::<Vec<_>>(), [3, 5, 6]);
}

#[test]
fn a_name_may_have_punctuation() {
    assert_eq!(arrows(&flowchart("/api/users-->C++ --> C#-.->.NET%% note")), "/api/users>C++ C++>C# C#>.NET");
    assert_eq!(arrows(&flowchart("a&b.->c")), "a>c b>c");
}

#[test]
fn a_header_may_have_a_symbol_or_follow_a_tag() {
    for (text, line) in [
        ("graph >\na --> b", 2),
        ("graph v; a --> b", 1),
        ("<p>Text</p>\n<div class=\"mermaid\">graph LR\na --> b</div>\n<p>More text</p>", 3),
        ("<div class=\"mermaid\">graph LR; a[\"<div>A</div>\"] --> b</div></body>", 1),
        ("<pre class=\"mermaid\"><code>\ngraph LR\na --> b</code></pre>", 3),
    ] {
        let chart = read(text).expect(text);
        assert_eq!((&*arrows(&chart), chart.edges[0].line), ("a>b", line), "{text}");
    }
    assert!(source::find("graph > table").is_none());
}

#[test]
fn storage_shapes_are_cylinders() {
    for name in ["'cyl'", "\"cyl\"", "datastore", "lined-cylinder", "stored-data", "internal-storage", "bucket"] {
        assert_eq!(flowchart(&format!("a@{{ shape: {name} }}")).nodes[0].shape, Shape::Cylinder, "{name}");
    }
}

#[test]
fn a_label_keeps_comparisons_and_decodes_entities() {
    for (label, text) in [
        ("p99 < 5 ms, load > 2", "p99 < 5 ms, load > 2"),
        ("a<b<br>c", "a<b\nc"),
        ("Shard #35;1 &#35;2 &#x23;3", "Shard #1 #2 #3"),
        ("#lt;b#gt; #amp;lt; #96;", "<b> &lt; `"),
        ("#unknown; #99999999; R&D #", "#unknown; #99999999; R&D #"),
    ] {
        assert_eq!(flowchart(&format!("a[\"{label}\"]")).nodes[0].label, text);
    }
}
