//! Splits a `format!`-style call into its template and its arguments, so that the template can be translated at run
//! time. A declarative macro cannot do this, because it does not see the variables that a template captures.

mod template;

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Error, Expr, Ident, LitStr, Token, parse_macro_input};

/// Expands `apply_template!(function, "{a} of {:02}", b)` to `function("{a} of {:02}", &[&a, &format_args!("{:02}", b)])`,
/// with one `&dyn Display` per placeholder. Each argument is evaluated once.
#[proc_macro]
pub fn apply_template(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    parse_macro_input!(input as Call).expand().unwrap_or_else(Error::into_compile_error).into()
}

struct Call {
    function: Expr,
    template: LitStr,
    /// Each argument, with its name if it has one.
    arguments: Vec<(Option<Ident>, Expr)>,
}

impl Parse for Call {
    fn parse(input: ParseStream) -> syn::Result<Call> {
        let function = input.parse()?;
        input.parse::<Token![,]>()?;
        let template = input.parse()?;
        let mut arguments = Vec::new();
        while input.parse::<Option<Token![,]>>()?.is_some() && !input.is_empty() {
            let mut name = None;
            if input.peek(Ident) && input.peek2(Token![=]) && !input.peek2(Token![==]) {
                name = Some(input.parse()?);
                input.parse::<Token![=]>()?;
            }
            arguments.push((name, input.parse()?));
        }
        Ok(Call { function, template, arguments })
    }
}

impl Call {
    fn expand(self) -> syn::Result<TokenStream> {
        let Call { function, template, mut arguments } = self;
        let binding = |index: usize| format_ident!("argument{index}", span = Span::mixed_site());
        let text = template.value();
        let mut positions = 0..;
        let mut used = Vec::new();
        let mut values = Vec::new();
        for placeholder in template::pieces(&text).filter_map(|(_, placeholder)| placeholder) {
            let (name, format) = placeholder.split_once(':').unwrap_or((placeholder, ""));
            let given = match name {
                "" => positions.next(),
                _ => name
                    .parse()
                    .ok()
                    .or(arguments.iter().position(|(own, _)| own.as_ref().is_some_and(|own| own == name))),
            };
            let index = match given {
                Some(index) if arguments.get(index).is_some_and(|(own, _)| own.is_none() || !name.is_empty()) => index,
                Some(_) => return Err(Error::new(template.span(), "a placeholder has no argument")),
                None => {
                    // The template's span resolves the name in the caller's scope.
                    let captured = LitStr::new(name, template.span());
                    arguments.push((Some(captured.parse()?), captured.parse()?));
                    arguments.len() - 1
                }
            };
            used.push(index);
            let value = binding(index);
            let spec = format!("{{:{format}}}");
            values.push(if format.is_empty() { quote!(&#value) } else { quote!(&format_args!(#spec, #value)) });
        }
        if let Some(unused) = (0..arguments.len()).find(|index| !used.contains(index)) {
            return Err(Error::new_spanned(&arguments[unused].1, "the template does not use this argument"));
        }
        let bindings = (0..arguments.len()).map(binding);
        let expressions = arguments.iter().map(|(_, expression)| expression);
        Ok(quote!(::core::convert::identity({
            match (#(&(#expressions),)*) {
                (#(#bindings,)*) => #function(#template, &[#(#values),*]),
            }
        })))
    }
}
