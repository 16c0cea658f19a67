//! The native side of `env/host.d.cts`.

use std::rc::Rc;

use rquickjs::context::EvalOptions;
use rquickjs::function::IntoArgs;
use rquickjs::loader::{ImportAttributes, Loader, Resolver};
use rquickjs::prelude::Func;
use rquickjs::{Context, Ctx, Error, Exception, FromJs, Function, Module, Object, Result, Value};

use super::StopCause;
use super::meter::{Meter, Stop};

macro_rules! environment {
    ($($name:literal)*) => {
        &[$((concat!($name, ".cjs"), include_str!(concat!("../../env/", $name, ".cjs")))),*]
    };
}

const ENVIRONMENT: &[(&str, &str)] = environment!(
    "assert" "boot" "buffer" "builtins" "chunks" "clone" "collate" "console" "costs" "crypto" "date" "disk" "equal" "events" "failure"
    "faultline-node" "globals" "inspect" "loop" "math" "modules" "output" "path" "process" "random" "readline" "resolve"
    "stack" "state" "timers" "turn" "unsupported" "util"
);

/// Connects a new context to the host, and starts the environment in it.
pub(super) fn install(context: &Context, meter: &Rc<Meter>, sources: &str) -> Result<()> {
    let (runtime, polled) = (context.runtime(), meter.clone());
    runtime.set_interrupt_handler(Some(Box::new(move || polled.charge(1))));
    runtime.set_loader(Modules, Modules);
    runtime.set_host_promise_rejection_tracker(Some(Box::new(|ctx, promise, reason, is_handled| {
        // Only a limit can make this fail, and the meter has recorded it.
        if call::<()>(&ctx, "trackRejection", (promise, reason, is_handled)).is_err() {
            ctx.catch();
        }
    })));
    context.with(|ctx| {
        let host = create(&ctx, meter)?;
        host.set("sources", sources)?;
        ctx.store_userdata(host.clone()).map_err(|_| Error::Unknown)?;
        let boot = evaluate(ctx, read("boot.cjs".into()).unwrap_or_default().into(), "node:boot.cjs".into(), false)?;
        boot.get::<Function>()?.call((host,))
    })
}

pub(super) fn object<'js>(ctx: &Ctx<'js>) -> Result<Object<'js>> {
    ctx.userdata::<Object>().map(|host| (*host).clone()).ok_or(Error::Unknown)
}

/// Calls a function that the environment has added to the host object.
pub(super) fn call<'js, R: FromJs<'js>>(ctx: &Ctx<'js>, name: &str, arguments: impl IntoArgs<'js>) -> Result<R> {
    object(ctx)?.get::<_, Function>(name)?.call(arguments)
}

fn create<'js>(ctx: &Ctx<'js>, meter: &Rc<Meter>) -> Result<Object<'js>> {
    let (charged, halted, watched) = (meter.clone(), meter.clone(), meter.clone());
    let charge = move |ctx: Ctx, polls: f64| if charged.charge(polls as u32) { unwind(&ctx) } else { Ok(()) };
    let halt = move |ctx: Ctx, result: String| {
        halted.stop(Stop::Halted(result));
        unwind(&ctx)
    };
    let host = Object::new(ctx.clone())?;
    host.set("read", Func::from(read))?;
    host.set("evaluate", Func::from(evaluate))?;
    host.set("runJobs", Func::from(run_jobs))?;
    host.set("math", Func::from(super::super::math))?;
    host.set("charge", Func::from(charge))?;
    host.set("halt", Func::from(halt))?;
    host.set("onError", Func::from(move |error: Value<'js>, sites: Value<'js>| on_error(&watched, error, sites)))?;
    Ok(host)
}

fn read(file: String) -> Option<&'static str> {
    ENVIRONMENT.iter().find(|(name, _)| *name == file).map(|(_, text)| *text)
}

fn evaluate(ctx: Ctx<'_>, source: String, file: String, is_module: bool) -> Result<Value<'_>> {
    let mut options = EvalOptions::default();
    (options.global, options.strict, options.filename) = (!is_module, false, Some(file));
    ctx.eval_with_options(source, options)
}

fn run_jobs(ctx: Ctx) -> Result<()> {
    ctx.drain_jobs().or_else(|error| Err(ctx.throw(error.into_value(&ctx)?)))
}

fn unwind(ctx: &Ctx) -> Result<()> {
    Err(Exception::throw_internal(ctx, "stopped"))
}

/// Sees every error before the program can catch it. QuickJS calls a Rust function even if its stack or heap is full.
fn on_error<'js>(meter: &Meter, error: Value<'js>, sites: Value<'js>) -> Result<Value<'js>> {
    if !meter.is_stopped() {
        match exceeded_limit(&error, &sites) {
            Some(cause) => meter.stop(Stop::Limit(cause)),
            // `locateOutput` captures its stack into an array.
            None if error.is_error() || error.is_array() => return Ok(sites),
            None => {}
        }
    }
    let host = object(error.ctx())?;
    if !meter.is_unwinding() && host.get::<_, Value>("thrown")? != error {
        host.set("thrown", error)?;
        host.set("sites", sites.clone())?;
    }
    if meter.is_stopped() {
        meter.interrupt_next_step(&host.get("step")?);
    }
    Ok(sites)
}

fn exceeded_limit(error: &Value, sites: &Value) -> Option<StopCause> {
    // Without memory for an error, QuickJS throws null, and cannot list the call sites either.
    if sites.as_array().is_none_or(|sites| error.is_null() && sites.is_empty()) {
        return Some(StopCause::MemoryLimit);
    }
    match &*error.as_exception()?.get::<_, Value>("message").ok()?.as_string()?.to_string().ok()? {
        "out of memory" | "out of memory in regexp execution" => Some(StopCause::MemoryLimit),
        "Maximum call stack size exceeded" | "stack overflow" => Some(StopCause::StackLimit),
        _ => None,
    }
}

struct Modules;

impl Resolver for Modules {
    fn resolve<'js>(
        &mut self,
        ctx: &Ctx<'js>,
        base: &str,
        name: &str,
        _: Option<ImportAttributes<'js>>,
    ) -> Result<String> {
        call(ctx, "resolveImport", (base, name))
    }
}

impl Loader for Modules {
    fn load<'js>(&mut self, ctx: &Ctx<'js>, name: &str, _: Option<ImportAttributes<'js>>) -> Result<Module<'js>> {
        Module::declare(ctx.clone(), name, call::<String>(ctx, "loadImport", (name,))?)
    }
}
