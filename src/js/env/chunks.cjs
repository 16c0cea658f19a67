// Divides standard input into the chunks of `data` events.
//
// A pipe splits and joins lines only under load, which virtual time does not have. So a program that parses its first
// chunk whole, and would fail then, gets its later lines in two halves.

/** @type {"unknown" | "whole" | "halves"} */
let delivery = "unknown";

/** @param {string} text A line with its newline. @param {(chunk: string) => void} emit */
function emitChunks(text, emit) {
  if (delivery === "whole") return emit(text);
  if (delivery === "halves") {
    const middle = text.indexOf(",") + 1;
    return [text.slice(0, middle), text.slice(middle)].forEach((half) => emit(half));
  }
  const { parse } = JSON;
  delivery = "whole";
  JSON.parse = (source, reviver) => {
    if (String(source) === text) delivery = "halves";
    return parse(source, reviver);
  };
  try {
    emit(text);
  } finally {
    JSON.parse = parse;
  }
}

/** Returns advice for an error that the halves may have caused. @param {Error} error */
const explainChunks = (error) =>
  delivery === "halves" && error instanceof SyntaxError
    ? ". A chunk of standard input can hold a part of a line, or several lines. Read it with readline."
    : "";

module.exports = { emitChunks, explainChunks };
