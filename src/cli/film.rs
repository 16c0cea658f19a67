//! `faultline animate`: renders an interval of a run as an animation of the canvas or another view.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use tiny_skia::Pixmap;

use crate::player::{Action, Animation, AnimationSpec, FRAME_RATES, SvgRecorder};
use crate::scene::gif::{FrameSamples, GifEncoder};
use crate::scene::svg::{SVG_FRAME_RATE, StillFrame};
use crate::sim::{Micros, Time};

use super::destination::{Destination, FrameFolder, extension};
use super::output::{CliError, Output, print_errors, progress_bar};
use super::raster::Rasterizer;
use super::svg::{ThemeArg, ViewArg, player_at};
use super::{Exit, ScenarioArgs, input};

/// The length of the interval if `--to` is not given.
const DEFAULT_LENGTH: Micros = Micros::ms(5_000);
const DEFAULT_FRAME_RATE: u32 = 20;
/// The height that two canvases need, in pixels.
const MIN_COMPARISON_HEIGHT: u32 = 540;
/// The allowed widths, in pixels.
const WIDTHS: std::ops::RangeInclusive<i64> = 200..=3_840;

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// Start time, such as 12s [default: the link's time, or 0]
    #[arg(long, value_name = "TIME", value_parser = input::parse_duration)]
    from: Option<Micros>,
    /// End time [default: 5 s after the start]
    #[arg(long, visible_alias = "until", value_name = "TIME", value_parser = input::parse_duration)]
    to: Option<Micros>,
    /// Frames per second [default: 20, and 48 for SVG]
    #[arg(long, value_parser = clap::value_parser!(u32).range(i64::from(*FRAME_RATES.start())..=i64::from(*FRAME_RATES.end())))]
    fps: Option<u32>,
    /// Simulated seconds per second of playback [default: the link's speed, or else one that follows the messages]
    #[arg(long)]
    speed: Option<f64>,
    /// Width in pixels. The height is 5/8 of the width, and at least 540 for a comparison
    #[arg(long, default_value_t = 960, value_parser = clap::value_parser!(u32).range(WIDTHS))]
    width: u32,
    /// Color theme [default: light; an SVG follows its reader's]
    #[arg(long, value_enum)]
    theme: Option<ThemeArg>,
    /// The view to draw
    #[arg(long, value_enum, default_value = "canvas")]
    view: ViewArg,
    /// A caption below the animation
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    caption: String,
}

/// The encoder of the frames, with its output.
enum Encoder {
    Gif(GifEncoder, Destination),
    /// An ffmpeg process.
    Video(Child, Destination),
    Folder(FrameFolder),
}

pub fn main(args: &Args, path: Option<&str>, out: &mut Output) -> Result<Exit, CliError> {
    let path = path
        .ok_or_else(|| CliError::new("animate needs --out: a name ending in .svg, .gif, .webm or .mp4, or a folder"))?;
    let input = args.scenario.load()?;
    let is_comparison = input.link.as_ref().is_some_and(|link| link.shown.pinned.is_some());
    let min_height = if is_comparison { MIN_COMPARISON_HEIGHT } else { 0 };
    // Video encoders require an even width and height.
    let (width, height) = (args.width & !1, (args.width * 5 / 8).max(min_height) & !1);
    let size = (width as f32, height as f32);
    let is_guided = input.link.as_ref().is_some_and(|link| link.shown.is_guided());
    // The story of a lesson step is known only at its result, which is where its link points.
    let cursor = input.at(if is_guided { None } else { args.from });
    let mut player = player_at(&input, cursor, size, args.theme.unwrap_or(ThemeArg::Light))?;
    let (from, to) = match player.plan_finished_experiment() {
        Some(interval) if args.from.is_none() => interval,
        _ => (input.at(args.from).at, input.at(args.from).at + DEFAULT_LENGTH),
    };
    let to = args.to.map_or(to, |to| Time(to.0));
    if let Some(speed) = args.speed {
        player.dispatch(Action::Speed(speed));
    }
    player.dispatch(Action::Caption(args.caption.clone()));
    let is_svg = extension(path) == "svg";
    let fps = args.fps.unwrap_or(if is_svg { SVG_FRAME_RATE } else { DEFAULT_FRAME_RATE });
    let spec = AnimationSpec { from, to, rate: fps, view: args.view.kind(), size };
    let mut animation = player.animation(spec).map_err(CliError::new)?;
    if is_svg {
        let file = Destination::create(Path::new(path))?;
        let recorder = SvgRecorder::new(animation, args.theme.map(|_| player.view().theme), StillFrame::Last);
        let svg = recorder.record().map_err(|error| CliError::new(format!("{path}: {error}")))?;
        file.replace(svg.as_bytes())?;
        out.line(format!("{path}: {} bytes", svg.len()))?;
        return Ok(Exit::Success);
    }
    let mut rasterizer = Rasterizer::new(size, 1.0, player.view().theme)?;

    let (mut encoder, size_note) = open_encoder(path, &mut animation, &mut rasterizer, (width, height))?;
    let frames = animation.frames();
    let seconds = f64::from(frames) / f64::from(fps);
    print_errors([&format!("{frames} frames of {width}×{height}, {seconds:.1} s{size_note}")]);
    for frame in progress_bar(u64::from(frames)).wrap_iter(0..frames) {
        let pixmap = render_frame(&mut animation, &mut rasterizer, frame);
        encoder.add(frame, &pixmap)?;
    }
    let summary = encoder.finish(path, fps)?;
    out.line(summary)?;
    Ok(Exit::Success)
}

fn render_frame(animation: &mut Animation, rasterizer: &mut Rasterizer, frame: u32) -> Pixmap {
    loop {
        if let Some(list) = animation.draw(frame) {
            return rasterizer.paint(list);
        }
    }
}

/// Opens the encoder, and returns it with a size estimate for the progress message.
fn open_encoder(
    out: &str,
    animation: &mut Animation,
    rasterizer: &mut Rasterizer,
    (width, height): (u32, u32),
) -> Result<(Encoder, String), CliError> {
    let path = Path::new(out);
    let fps = animation.spec().rate;
    let size_note = |bytes: usize| format!(", about {:.1} MB", bytes as f64 / 1e6);
    match &*extension(out) {
        "gif" => {
            let file = Destination::create(path)?;
            let mut samples = FrameSamples::new((width as u16, height as u16), fps);
            animation
                .samples()
                .into_iter()
                .for_each(|frame| samples.add(render_frame(animation, rasterizer, frame).take()));
            let (gif, bytes) =
                samples.begin(animation.frames()).map_err(|error| CliError::new(format!("{out}: {error}")))?;
            Ok((Encoder::Gif(gif, file), size_note(bytes)))
        }
        "webm" | "mp4" => {
            let file = Destination::create(path)?;
            Ok((Encoder::Video(spawn_ffmpeg(out, file.working_path(), fps, (width, height))?, file), String::new()))
        }
        other if !other.is_empty() && !path.is_dir() => Err(CliError::new(format!(
            "{out}: expected a name ending in .svg, .gif, .webm or .mp4, or a folder, found .{other}"
        ))),
        _ => {
            let frames = FrameFolder::create(path)?;
            let samples = animation.samples();
            let sizes = samples.iter().map(|frame| Ok(encode_png(&render_frame(animation, rasterizer, *frame))?.len()));
            let total = sizes.sum::<Result<usize, CliError>>()?;
            Ok((Encoder::Folder(frames), size_note(total / samples.len() * animation.frames() as usize)))
        }
    }
}

fn encode_png(pixmap: &Pixmap) -> Result<Vec<u8>, CliError> {
    pixmap.encode_png().map_err(|error| CliError::new(format!("cannot encode a frame: {error}")))
}

/// Starts ffmpeg to encode raw frames from its standard input. Its version and the date are left out of the file, so
/// that the same frames give the same bytes.
fn spawn_ffmpeg(out: &str, file: &Path, fps: u32, (width, height): (u32, u32)) -> Result<Child, CliError> {
    let mut command = Command::new("ffmpeg");
    command.args(["-loglevel", "error", "-y", "-f", "rawvideo", "-pix_fmt", "rgba"]);
    command.args(["-s", &format!("{width}x{height}"), "-r", &fps.to_string(), "-i", "-"]);
    match extension(out) == "webm" {
        true => command.args(["-c:v", "libvpx-vp9", "-crf", "32", "-b:v", "0", "-pix_fmt", "yuv420p"]),
        false => command.args(["-c:v", "libx264", "-crf", "20", "-pix_fmt", "yuv420p", "-movflags", "+faststart"]),
    };
    command.args(["-threads", "1", "-map_metadata", "-1", "-fflags", "+bitexact", "-flags:v", "+bitexact"]);
    // The `file:` prefix keeps a name that starts with a dash from being read as an option.
    command.arg(format!("file:{}", file.display())).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().map_err(|error| {
        CliError::new(format!(
            "{out}: video output needs ffmpeg, which failed to start ({error}); install it, or write a .gif or a folder"
        ))
    })
}

impl Encoder {
    fn add(&mut self, frame: u32, pixmap: &Pixmap) -> Result<(), CliError> {
        match self {
            Encoder::Gif(gif, _) => {
                gif.add(pixmap.data()).map_err(|error| CliError::new(format!("cannot encode a frame: {error}")))
            }
            Encoder::Video(ffmpeg, _) => {
                let written = ffmpeg.stdin.as_mut().map(|stdin| stdin.write_all(pixmap.data()));
                match written {
                    Some(Ok(())) => Ok(()),
                    // ffmpeg has already printed the cause.
                    _ => Err(CliError::new("ffmpeg stopped accepting frames")),
                }
            }
            Encoder::Folder(frames) => frames.write(frame, &encode_png(pixmap)?),
        }
    }

    /// Finishes the output and returns a one-line summary.
    fn finish(self, out: &str, fps: u32) -> Result<String, CliError> {
        let to_error = |error: &dyn std::fmt::Display| CliError::new(format!("{out}: {error}"));
        match self {
            Encoder::Gif(gif, file) => file.replace(&gif.finish().map_err(|error| to_error(&error))?)?,
            Encoder::Video(mut ffmpeg, file) => {
                drop(ffmpeg.stdin.take());
                let status = ffmpeg.wait().map_err(|error| to_error(&error))?;
                if !status.success() {
                    return Err(to_error(&"ffmpeg failed"));
                }
                file.commit()?;
            }
            Encoder::Folder(frames) => {
                frames.commit()?;
                return Ok(format!(
                    "ffmpeg -framerate {fps} -i {out}/%05d.png -c:v libvpx-vp9 -crf 32 -b:v 0 -pix_fmt yuv420p film.webm"
                ));
            }
        }
        let bytes = fs::metadata(out).map_err(|error| to_error(&error))?.len();
        Ok(format!("{out}: {bytes} bytes"))
    }
}
