//! A fixture with one server and its clients. Every link takes 100 ms.

/// Builds a document. The server `s` is configured by `server_config`, and the clients `a`, `b`, … by their own settings.
/// Each trigger is a time in milliseconds and its actions.
pub fn single_server(server_config: &str, clients: &[String], triggers: &[(u64, &str)]) -> String {
    let mut text = "name = 'station'\ntitle = 'A station'\nlength = '20s'\nchecks = ['messages']\n".to_owned();
    for (name, config) in ('a'..).zip(clients) {
        text += &format!("[[groups]]\nname = '{name}'\nkind = 'generator'\nconfig = {{ {config} }}\n");
        text += &format!("[[links]]\nbetween = ['{name}', 's']\ndelay.constant = '100ms'\n");
    }
    text += &format!("[[groups]]\nname = 's'\nkind = 'server'\n{server_config}\n");
    for (at, actions) in triggers {
        text += &format!("[[cues]]\nat = '{at}ms'\nthen = [{actions}]\n");
    }
    text
}

/// Returns the settings of a client that sends a request every `gap` ms, each needing `work` ms of service.
pub fn client_config(count: u32, gap: u64, work: u64) -> String {
    format!("limit = {count}, gap.constant = '{gap}ms', work.constant = '{work}ms'")
}

pub const PAUSE: &str = "{ pause.node = 's' }";
pub const RESUME: &str = "{ resume.node = 's' }";
pub const HOLD: &str = "{ hold.between = ['a', 's'] }";
pub const RELEASE: &str = "{ release.between = ['a', 's'] }";
