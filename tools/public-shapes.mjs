// Finds additions that break a user's struct literal, exhaustive match or trait implementation.

import { lookUpIn, publicPaths } from "./public-items.mjs";

/** @typedef {import("./public-items.mjs").Crate} Crate */
/** @typedef {import("./public-items.mjs").Item} Item */
/** @typedef {import("./public-items.mjs").Items} Items */

/**
 * The members that a user must name to build, match or implement an item.
 * @typedef {object} Shape
 * @property {Item} item a struct, enum, variant or trait
 * @property {Item} owner the enum of a variant, otherwise the item
 * @property {string[]} members
 * @property {boolean} hasPrivateField
 */

/** @type {(item: Item) => boolean} */
const isNonExhaustive = ({ attrs }) => attrs.includes("non_exhaustive");

/** @type {(traitItem: Item) => boolean} */
const isRequired = ({ inner }) => !(inner.function?.has_body || inner.assoc_const?.value || inner.assoc_type?.type);

/** @type {(crate: Crate) => Map<string, Shape>} */
function shapes(crate) {
  const lookUp = lookUpIn(crate);

  /** @type {(item: Item, owner: Item) => Shape} */
  const shapeOf = (item, owner) => {
    const { kind, variants, items } = Object.values(item.inner)[0];
    const named = kind?.plain ?? kind?.struct;
    const members = [...lookUp(kind?.tuple ?? named?.fields ?? variants), ...lookUp(items).filter(isRequired)];
    const hasPrivateField = Boolean(named?.has_stripped_fields || kind?.tuple?.includes(null));
    return { item, owner, members: members.map(({ name }) => name).sort(), hasPrivateField };
  };

  /** @type {Map<string, Shape>} */
  const found = new Map();
  for (const [path, item] of publicPaths(crate)) {
    if (item.inner.struct || item.inner.enum || item.inner.trait) found.set(path, shapeOf(item, item));
    for (const variant of lookUp(item.inner.enum?.variants)) found.set(`${path}::${variant.name}`, shapeOf(variant, item));
  }
  return found;
}

/**
 * Returns the traits and the exhaustive structs, enums and variants, each with the members that a user must name.
 * @type {(crate: Crate) => Items}
 */
export function exhaustiveItems(crate) {
  const exhaustive = [...shapes(crate)].filter(([, { item, hasPrivateField }]) => !isNonExhaustive(item) && !hasPrivateField);
  return new Map(exhaustive.map(([path, { members }]) => [path, members]));
}

/**
 * Returns a message for each break. A re-exported item is reported under one of its paths.
 * @param {Items} released the `exhaustiveItems` of the release
 * @param {Crate} crate
 * @param {string[]} mayGrow a path of each type that may gain fields and variants
 * @returns {string[]}
 */
export function breaks(released, crate, mayGrow) {
  const current = shapes(crate);
  const exempt = new Set(mayGrow.map((path) => current.get(path)?.item));
  /** @type {Map<Item, string[]>} */
  const messages = new Map();
  for (const [path, members] of released) {
    const shape = current.get(path);
    if (!shape || messages.get(shape.item)?.length) continue;
    const found = exempt.has(shape.owner) ? [] : additions(shape, members);
    if (isNonExhaustive(shape.item)) found.push("is now #[non_exhaustive], which breaks code that builds or matches it. Remove the attribute.");
    const alias = path.split("::").includes(shape.owner.name) ? "" : ` (defined as ${shape.owner.name})`;
    messages.set(shape.item, found.map((text) => `${path}${alias} ${text}`));
  }
  return [...messages.values()].flat();
}

/** @type {(shape: Shape, released: string[]) => string[]} */
function additions({ item, members, hasPrivateField }, released) {
  const added = members.filter((name) => !released.includes(name));
  if (item.inner.trait) return added.map((name) => `now requires \`${name}\`, which breaks its implementations. Give it a default, or put it in a new trait.`);
  const [member, use] = item.inner.enum ? ["variant", "exhaustive matches"] : ["field", "literals and patterns"];
  const names = [...added.map((name) => `${member} \`${name}\``), ...(hasPrivateField ? ["private field"] : [])];
  return names.map((name) => `was released as exhaustive, so its new ${name} breaks ${use}. Extend a #[non_exhaustive] or private type instead.`);
}
