// Relates the lines of the running code to those in the editor.

/**
 * Returns where a line is after edits, or undefined if it has changed or cannot be identified. Lines count from 1.
 * @param {string} before
 * @param {string} after
 * @param {number} line
 */
export function lineAfterEdits(before, after, line) {
  const [old, edited] = [before, after].map((text) => text.split(/\r\n?|\n/));
  // The engine can report an unexpected end after the last line.
  const index = Math.max(0, Math.min(line, old.length) - 1);
  const shift = edited.length - old.length;
  if (old.every((text, other) => other > index || text === edited[other])) return index + 1;
  if (old.every((text, other) => other < index || text === edited[other + shift])) return index + shift + 1;
  const isUnique = [old, edited].every((lines) => lines.filter((text) => text === old[index]).length === 1);
  return isUnique ? edited.indexOf(old[index]) + 1 : undefined;
}
