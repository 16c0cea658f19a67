//! A fixture with one server and its clients. Every link takes 100 ms.

/// Builds a document. The server `s` is configured by `machine`, and the clients `a`, `b`, … by their own settings.
/// Each trigger is a time in milliseconds and its actions.
pub fn station(machine: &str, askers: &[String], cues: &[(u64, &str)]) -> String {
    let mut text = "name = 'station'\ntitle = 'A station'\nlength = '20s'\nchecks = ['messages']\n".to_owned();
    for (name, config) in ('a'..).zip(askers) {
        text += &format!("[[groups]]\nname = '{name}'\nkind = 'generator'\nconfig = {{ {config} }}\n");
        text += &format!("[[links]]\nbetween = ['{name}', 's']\ndelay.constant = '100ms'\n");
    }
    text += &format!("[[groups]]\nname = 's'\nkind = 'server'\n{machine}\n");
    for (at, acts) in cues {
        text += &format!("[[cues]]\nat = '{at}ms'\nthen = [{acts}]\n");
    }
    text
}

/// Returns the settings of a client that sends a request every `gap` ms, each needing `work` ms of service.
pub fn asks(times: u32, gap: u64, work: u64) -> String {
    format!("limit = {times}, gap.constant = '{gap}ms', work.constant = '{work}ms'")
}

pub const PAUSE: &str = "{ pause.node = 's' }";
pub const RESUME: &str = "{ resume.node = 's' }";
pub const HOLD: &str = "{ hold.between = ['a', 's'] }";
pub const RELEASE: &str = "{ release.between = ['a', 's'] }";
