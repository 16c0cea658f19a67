//! The command line and the module loader on the cases that tests/browser/modules.test.mjs gives the page.
//!
//! In a case, a script is the list of its imports, and `loads` is the order in which the scripts finish.

use serde_json::Value;

use crate::project::Project;

fn source(path: &str, content: &Value) -> String {
    let Some(imports) = content.as_str() else { return content.to_string() };
    let imports: String = imports.split_whitespace().map(|specifier| format!("require('{specifier}');")).collect();
    format!("{imports} require('faultline/node'); console.error('loaded {path}');")
}

#[test]
fn a_folder_loads_the_same_files_as_in_node() {
    let cases: Vec<Value> = serde_json::from_str(include_str!("../fixtures/modules.json")).unwrap();
    for case in cases {
        let files = case["files"].as_object().unwrap().iter();
        let project = files.fold(Project::new(""), |project, (path, content)| {
            project.with(&format!("program/{path}"), source(path, content))
        });
        let log = project.run("test -w echo --js program --node-count 1 --runs 1 --time-limit 1 --log-stderr").text();
        let loaded = log.lines().filter_map(|line| Some(line.split_once("loaded ")?.1.trim_end_matches('"')));
        let expected = case["loads"].as_array().unwrap();
        assert_eq!(*expected, loaded.take(expected.len()).collect::<Vec<_>>(), "{}: {log}", case["name"]);
    }
}
