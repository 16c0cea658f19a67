// Installs the site's typeface. src/scene/output/text.rs lays out the canvas with its widths.

const FAMILY = "Noto Sans";

/**
 * @param {string} base64 a WOFF2 file
 * @param {string} weight the range of weights that it stands for
 */
function addFace(base64, weight) {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const face = new FontFace(FAMILY, bytes, { weight });
  document.fonts.add(face);
  return face.loaded;
}

/**
 * Resolves once both weights are ready, or the browser has refused them.
 * @param {string} regular
 * @param {string} semibold
 */
export function addTypeface(regular, semibold) {
  return Promise.allSettled([addFace(regular, "100 400"), addFace(semibold, "401 900")]);
}
