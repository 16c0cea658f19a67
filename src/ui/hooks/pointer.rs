//! Helpers that the canvases' input hooks share.

use std::rc::Rc;

use yew::prelude::*;

use crate::scene::Point;
use crate::ui::browser::dom;

/// A pointer that moves farther than this many pixels drags instead of clicking.
const DRAG_THRESHOLD: f32 = 4.0;

/// Turns a method into an event handler.
pub fn bind<T: 'static, E: 'static>(receiver: &Rc<T>, method: fn(&T, &E)) -> Callback<E> {
    let receiver = receiver.clone();
    Callback::from(move |event| method(&receiver, &event))
}

pub fn position(event: &MouseEvent) -> Point {
    let (x, y) = dom::local_position(event);
    Point::new(x, y)
}

pub fn is_drag(start: Point, current: Point) -> bool {
    (current.x - start.x).abs().max((current.y - start.y).abs()) > DRAG_THRESHOLD
}
