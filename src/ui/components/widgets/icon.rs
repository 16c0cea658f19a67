//! Inline SVG icons.

use yew::prelude::*;

use crate::scene::Icon;

#[derive(Properties, PartialEq)]
pub struct IconImageProps {
    pub icon: Icon,
}

/// A decorative icon in the color of the text.
#[component]
pub fn IconImage(IconImageProps { icon }: &IconImageProps) -> Html {
    html! { <svg viewBox="0 0 240 240" aria-hidden="true"><path d={icon.svg_path()} /></svg> }
}
