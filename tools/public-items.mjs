// The public items of a crate: each path, with the names of its fields, variants and methods.

/** @typedef {Map<string, string[]>} Items */
/** @typedef {{ name: string, attrs: unknown[], inner: Record<string, any> }} Item */
/** @typedef {{ root: number, index: Record<number, Item> }} Crate rustdoc's JSON */

/** @type {(crate: Crate) => (ids?: number[]) => Item[]} */
export const lookUpIn = ({ index }) => (ids = []) => ids.map((id) => index[id]).filter(Boolean);

/** @type {(crate: Crate) => Items} */
export function publicItems(crate) {
  const lookUp = lookUpIn(crate);
  /** @type {(kind: any) => Item[]} */
  const fields = (kind) => lookUp(kind?.tuple ?? (kind?.plain ?? kind?.struct)?.fields);

  /** @type {(item: Item) => string[]} */
  const members = ({ inner }) => {
    const { kind, variants, impls, items } = inner.struct ?? inner.enum ?? inner.trait ?? {};
    const methods = lookUp(impls).flatMap(({ inner: { impl } }) => (impl.trait ? [] : lookUp(impl.items)));
    const variantFields = lookUp(variants).flatMap((variant) => fields(variant.inner.variant.kind).map(({ name }) => `${variant.name}.${name}`));
    const names = [...fields(kind), ...lookUp(variants), ...lookUp(items), ...methods].map((item) => item.name + (item.inner.function ? "()" : ""));
    return [...names, ...variantFields];
  };
  return new Map([...publicPaths(crate)].map(([path, item]) => [path, [...new Set(members(item))].sort()]));
}

/**
 * Returns the item at each public path. A re-exported item has several paths.
 * @type {(crate: Crate) => Map<string, Item>}
 */
export function publicPaths(crate) {
  const { root, index } = crate;
  const lookUp = lookUpIn(crate);

  /**
   * Returns the names that a module exports. Its own names shadow those of a glob.
   * @type {(module: Item, visiting: Item[]) => [string, Item][]}
   */
  const exportsOf = (module, visiting) => {
    if (visiting.includes(module)) return [];
    const children = lookUp(module.inner.module?.items ?? module.inner.enum?.variants);
    const named = children.filter(({ name, inner }) => (inner.use ? !inner.use.is_glob : name && !inner.module?.is_stripped));
    /** @type {[string, Item][]} */
    const own = named.map((item) => (item.inner.use ? [item.inner.use.name, index[item.inner.use.id] ?? item] : [item.name, item]));
    const globs = lookUp(children.filter(({ inner }) => inner.use?.is_glob).map(({ inner }) => inner.use.id));
    const imported = globs.flatMap((source) => exportsOf(source, [...visiting, module]));
    return [...own, ...imported.filter(([name]) => own.every(([other]) => other !== name))];
  };

  /** @type {Map<string, Item>} */
  const items = new Map();
  /** @type {(module: Item, prefix: string, parents: Item[]) => void} */
  const visit = (module, prefix, parents) => {
    for (const [name, item] of exportsOf(module, parents)) {
      items.set(prefix + name + (item.inner.function ? "()" : ""), item);
      if (item.inner.module) visit(item, `${prefix}${name}::`, [...parents, module]);
    }
  };
  visit(index[root], "", []);
  return items;
}

/** @type {(items: Items) => string} */
export const format = (items) => [...items].map((item) => `${item.flat().join(" ")}\n`).sort().join("");

/** @type {(text: string) => Items} */
export const parse = (text) => new Map(text.split(/\r?\n/).filter(Boolean).map((line) => [line.split(" ")[0], line.split(" ").slice(1)]));

/** @type {(listed: Items, current: Items) => { removed: string[], added: string[] }} */
export function differences(listed, current) {
  /** @type {(items: Items, others: Items) => string[]} */
  const missing = (items, others) =>
    [...items].flatMap(([path, members]) => {
      const kept = others.get(path);
      return kept ? members.filter((name) => !kept.includes(name)).map((name) => `${path}::${name}`) : [path];
    });
  return { removed: missing(listed, current), added: missing(current, listed) };
}
