//! Form state.

use yew::prelude::*;

/// Builds callbacks that update one field of a struct held in state.
pub trait UpdateField<T> {
    fn update<In: 'static>(&self, change: impl Fn(&mut T, In) + 'static) -> Callback<In>;
}

impl<T: Clone + 'static> UpdateField<T> for UseStateHandle<T> {
    fn update<In: 'static>(&self, change: impl Fn(&mut T, In) + 'static) -> Callback<In> {
        let state = self.clone();
        Callback::from(move |input| {
            let mut next = (*state).clone();
            change(&mut next, input);
            state.set(next);
        })
    }
}
