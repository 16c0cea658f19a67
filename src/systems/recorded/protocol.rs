//! What processes said to one another in another system, said again as it was recorded: each message knows how long it was
//! under way.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::Micros;

/// A message that was recorded, or a question and its answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message {
    /// What was said, as far as the recording tells.
    pub text: Rc<str>,
    /// What it does.
    pub form: Form,
    /// How long it was under way.
    pub takes: Micros,
    /// Which of its asker's deeds a question or an answer belongs to.
    pub number: u32,
    /// Of a question that was answered: the answer.
    pub answer: Option<Rc<Message>>,
}

impl Wire for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self.form {
            Form::Request => "Call",
            Form::Accept => "Ok",
            Form::Refuse => "Fail",
            Form::Reply | Form::Beat => "Message",
        }
    }
    fn form(&self) -> Form {
        self.form
    }
    fn takes(&self) -> Option<Micros> {
        Some(self.takes)
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        if self.text.is_empty() { Vec::new() } else { vec![("says", self.text.to_string())] }
    }
    fn summary(&self) -> String {
        self.text.to_string()
    }
}
