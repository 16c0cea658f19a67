//! Canvas drawing. It runs at the display's frame rate and never touches the virtual DOM.

mod brush;
pub mod export;
mod painter;
mod raster;
mod renderer;
mod surface;

pub use renderer::Renderer;
