//! `faultline convert`: converts a document between TOML, which authors write, and JSON, which the web app writes.
//! It also draws a document as a Mermaid flowchart.

use crate::editor::mermaid::to_mermaid;
use crate::scenario::{Document, RecordingOptions, Tree};

use super::output::{CliError, Output, print_errors};
use super::{Exit, input};

#[derive(clap::Args)]
pub struct Args {
    /// A file, a link or link fragment, or the name of a built-in scenario
    input: String,
    /// Output format [default: json for a .toml file, toml for any other input]
    #[arg(long, value_enum)]
    to: Option<Format>,
}

#[derive(Clone, Copy, PartialEq, clap::ValueEnum)]
enum Format {
    Toml,
    Json,
    Mermaid,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let mut input = input::resolve(&args.input, &RecordingOptions::default())?;
    input.apply_settings(None, &[])?;
    print_errors(&input.warnings.iter().map(|warning| format!("warning: {warning}")).collect::<Vec<_>>());
    let document = input::grown_design(&input.moment)?.map_or(input.moment.document, Into::into);
    let default = if super::destination::extension(&args.input) == "toml" { Format::Json } else { Format::Toml };
    match args.to.unwrap_or(default) {
        Format::Json => out.json(&super::output::to_json(&*document))?,
        Format::Toml => out.text(&to_toml(&document)?)?,
        Format::Mermaid => out.text(&to_mermaid(&document))?,
    }
    Ok(Exit::Success)
}

/// The maximum width of an inline array of tables. In a wider one, each table gets its own header.
const MAX_INLINE_WIDTH: usize = 100;

/// Formats a document as idiomatic TOML.
///
/// # Errors
/// Fails if TOML cannot represent the document, as with a seed above 2^63.
pub(super) fn to_toml(document: &Document) -> Result<String, CliError> {
    let mut text = String::new();
    write_table(&mut text, "", &document.to_standard_tree());
    match Document::from_toml(&text) {
        Ok(parsed) if parsed == *document => Ok(text),
        _ => Err(CliError::new("TOML cannot represent this scenario, probably because of its seed; use --to json")),
    }
}

/// Writes a table. Plain keys come first, because after a header they would belong to the subtable.
fn write_table(text: &mut String, path: &str, tree: &Tree) {
    let Tree::Fields(fields) = tree else { return };
    for (name, value) in fields.iter().filter(|(_, value)| !needs_header(path, value)) {
        text.push_str(&format!("{} = {}\n", format_key(name), format_inline(value, true)));
    }
    for (name, value) in fields.iter().filter(|(_, value)| needs_header(path, value)) {
        let path = if path.is_empty() { format_key(name) } else { format!("{path}.{}", format_key(name)) };
        match value {
            Tree::List(items) => {
                for item in items {
                    text.push_str(&format!("\n[[{path}]]\n"));
                    write_table(text, &path, item);
                }
            }
            // Only the lesson reaches this case, and it contains nothing but its steps.
            value => write_table(text, &path, value),
        }
    }
}

fn needs_header(path: &str, value: &Tree) -> bool {
    match value {
        Tree::List(items) => {
            let is_table_array = !items.is_empty() && items.iter().all(|item| matches!(item, Tree::Fields(_)));
            is_table_array && (path.is_empty() || format_inline(value, false).chars().count() > MAX_INLINE_WIDTH)
        }
        Tree::Fields(fields) => path.is_empty() && fields.iter().all(|(_, value)| needs_header("", value)),
        _ => false,
    }
}

fn format_key(name: &str) -> String {
    let is_bare = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if is_bare { name.to_owned() } else { Tree::Text(name.to_owned()).json() }
}

/// Formats a value on one line. A string with line breaks becomes a multi-line string if `allow_multiline` is set.
fn format_inline(value: &Tree, allow_multiline: bool) -> String {
    match value {
        Tree::Text(text) if allow_multiline && text.contains('\n') => {
            let text = text.replace('\\', "\\\\");
            // A multi-line string may contain quotes, but not three in a row.
            let needs_escaping = text.contains("\"\"") || text.ends_with('"');
            format!("\"\"\"\n{}\"\"\"", if needs_escaping { text.replace('"', "\\\"") } else { text })
        }
        Tree::List(items) => {
            format!("[{}]", items.iter().map(|item| format_inline(item, false)).collect::<Vec<_>>().join(", "))
        }
        Tree::Fields(fields) if !fields.is_empty() => {
            let field =
                |(name, value): &(String, Tree)| format!("{} = {}", format_key(name), format_inline(value, false));
            format!("{{ {} }}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        // Strings and numbers have the same syntax as in JSON.
        other => other.json(),
    }
}
