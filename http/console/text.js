// Elements and numbers. A string becomes a text node and never markup, so users' keys and names stay text.

function filled(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children.filter(Boolean));
  return node;
}

export const element = (tag, attributes, ...children) => filled(document.createElement(tag), attributes, children);

export const shape = (tag, attributes, ...children) =>
  filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** Leaves an unchanged part alone, so that a selection in it survives and a screen reader does not repeat it. */
export function show(parent, ...content) {
  const wanted = filled(parent.cloneNode(), {}, content);
  if (!wanted.isEqualNode(parent)) parent.replaceChildren(...wanted.childNodes);
}

export const UNKNOWN = "\u2013";
const known = (format) => (value) => (Number.isFinite(value) ? format(value) : UNKNOWN);
const threeDigits = (value) => Number(value.toPrecision(3));

export const count = known((value) => Math.round(value).toLocaleString("en"));
export const counted = (value, one, many = `${one}s`) => `${count(value)} ${value === 1 ? one : many}`;
export const compact = known((value) => value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 }));

export const bytes = known((value) => {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const step = units.findLastIndex((_, i) => i === 0 || value >= 1000 * 1024 ** (i - 1));
  return `${threeDigits(value / 1024 ** step)} ${units[step]}`;
});

export const micros = known((us) => {
  if (us >= 999500) return `${threeDigits(us / 1e6)} s`;
  return us >= 999.5 ? `${threeDigits(us / 1e3)} ms` : `${Math.round(us)} \u00b5s`;
});

export function span(seconds) {
  const [size, unit] = [[86400, "d"], [3600, "h"], [60, "min"]].find(([size]) => seconds >= size) ?? [1, "s"];
  return `${Math.floor(Math.max(seconds, 0) / size)} ${unit}`;
}
