import { XMLParser } from 'fast-xml-parser';
import { MinimeError } from '../contract/errors.ts';
import { limits } from '../contract/limits.ts';

/** An element. A text or a comment is one too, with the tag `#text` or `#comment`, so that all keep their order. */
export interface XmlElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  readonly content?: string;
}

type Attributes = Readonly<Record<string, string | undefined>>;
type Content = string | readonly (XmlElement | undefined)[];

/** Leaves out attributes and children that are undefined. */
export const element = (tag: string, attributes: Attributes = {}, content: Content = []): XmlElement => ({
  tag,
  attributes: Object.fromEntries(
    Object.entries(attributes).filter((pair): pair is [string, string] => pair[1] !== undefined),
  ),
  children:
    typeof content === 'string'
      ? [{ tag: '#text', attributes: {}, children: [], content }]
      : content.filter((one) => one !== undefined),
});

/** Those with this tag, by default all but texts and comments. */
export const children = (node: XmlElement | undefined, tag?: string): XmlElement[] =>
  node?.children.filter((one) => (tag === undefined ? one.content === undefined : one.tag === tag)) ?? [];

/** The first element at this path of tags. */
export const child = (node: XmlElement | undefined, ...path: string[]): XmlElement | undefined =>
  path.reduce((parent, tag) => parent?.children.find((one) => one.tag === tag), node);

/** Empty if it is missing. */
export const attribute = (node: XmlElement | undefined, name: string): string => node?.attributes[name] ?? '';

/** Trimmed. Empty if there is none. */
export const text = (node: XmlElement | undefined): string =>
  children(node, '#text')
    .map(({ content }) => content)
    .join('')
    .trim();

/** `root` and all elements below it for which `test` returns true. */
export const findAll = (root: XmlElement, test: (one: XmlElement) => boolean): XmlElement[] => [
  ...(test(root) ? [root] : []),
  ...children(root).flatMap((one) => findAll(one, test)),
];

/** Removes attributes that are set to undefined. */
export const withAttributes = (node: XmlElement, attributes: Attributes): XmlElement =>
  element(node.tag, { ...node.attributes, ...attributes }, node.children);

export const withText = (node: XmlElement, content: string): XmlElement =>
  element(node.tag, node.attributes, content);

export const without = (node: XmlElement, ...tags: readonly string[]): XmlElement => ({
  ...node,
  children: node.children.filter(({ tag }) => !tags.includes(tag)),
});

/** Each takes the place of the children with its tag, or is added at the end. */
export function withChildren(node: XmlElement, ...added: readonly XmlElement[]): XmlElement {
  const changed = new Map(added.map((one) => [one.tag, one]));
  const all = [...node.children, ...added].map((one) => changed.get(one.tag) ?? one);
  return { ...node, children: [...new Set(all)] };
}

/** By tag: what becomes of a child. Undefined removes it. */
export type Changes = Readonly<Record<string, (one: XmlElement) => XmlElement | undefined>>;

export const change = (node: XmlElement, changes: Changes): XmlElement => ({
  ...node,
  children: node.children.flatMap((one) =>
    Object.hasOwn(changes, one.tag) ? (changes[one.tag]?.(one) ?? []) : one,
  ),
});

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" };
const references = new Map(Object.entries(entities).map(([name, character]) => [character, `&${name};`]));

const decode = (value: string): string =>
  value.replace(
    /&(?:(lt|gt|amp|quot|apos)|#(\d+|x[\da-fA-F]+));/g,
    (whole, name?: string, number?: string) => {
      const code = Number(`0${number}`);
      return entities[name ?? ''] ?? (code > 0 && code <= 0x10_ff_ff ? String.fromCodePoint(code) : whole);
    },
  );

/** The parser refuses or renames what is called like a property of JavaScript's objects. No XML name has a `~`. */
const marked = (name: string): string =>
  name === 'prototype' || name in Object.prototype ? `${name}~` : name;
const unmarked = (name: string): string => (name.endsWith('~') ? name.slice(0, -1) : name);
const ignore = (): void => undefined;

const parser = new XMLParser({
  preserveOrder: true,
  ignoreAttributes: false,
  attributeNamePrefix: '',
  commentPropName: '#comment',
  ignorePiTags: true,
  parseTagValue: false,
  // A password may begin or end with a space.
  trimValues: false,
  maxNestedTags: limits.xmlDepth.value - 1,
  transformTagName: marked,
  transformAttributeName: marked,
  // The default leaves `&#xFC;` as it is. Entities that a document declares are never expanded.
  entityDecoder: {
    decode,
    reset: ignore,
    setXmlVersion: ignore,
    addInputEntities: ignore,
    setExternalEntities: ignore,
  },
});

type Parsed = Record<string, unknown> & { ':@'?: Record<string, string> };

function fromParsed(node: Parsed): XmlElement {
  const tag = Object.keys(node).find((key) => key !== ':@') ?? '';
  if (tag === '#text') return { tag, attributes: {}, children: [], content: String(node[tag]) };
  const all = (node[tag] as Parsed[]).map(fromParsed);
  if (tag === '#comment') return { tag, attributes: {}, children: [], content: all[0]?.content ?? '' };
  const attributes = Object.entries(node[':@'] ?? {}).map(([name, value]) => [unmarked(name), value]);
  const others = all.filter((one) => one.tag !== '#text');
  const isIndented =
    others.length > 0 && all.every((one) => one.tag !== '#text' || one.content?.trim() === '');
  return {
    tag: unmarked(tag),
    attributes: Object.fromEntries(attributes),
    children: isIndented ? others : all,
  };
}

/** The roots of any number of documents, as far as they can be understood. */
export const parseAll = (documents: string, mustBeWellFormed = false): XmlElement[] =>
  (parser.parse(documents, mustBeWellFormed) as Parsed[]).map(fromParsed);

/** One backup or start looks at the same definition many times. Elements are never changed, so callers can share them. */
let recent: { document: string; roots: XmlElement[] }[] = [];
const mostRecent = 8;
const longestRecent = 16 * 1024;

function rootsOf(document: string): XmlElement[] {
  const known = recent.find((one) => one.document === document);
  if (known !== undefined) return known.roots;
  const roots = parseAll(document, true);
  if (document.length <= longestRecent) recent = [{ document, roots }, ...recent.slice(0, mostRecent - 1)];
  return roots;
}

/** Returns the root of a document, which must be `root`. Throws `invalid-input`. */
export function parseXml(document: string, root: string): XmlElement {
  let found: XmlElement | undefined;
  try {
    found = rootsOf(document).find(({ tag }) => tag === root);
  } catch (error) {
    const message = String(error).includes('Maximum nested tags')
      ? `The XML of <${root}> has more than ${limits.xmlDepth.value} levels of elements.`
      : `Not well-formed XML where <${root}> was expected.`;
    throw new MinimeError({ kind: 'invalid-input', message, details: String(error) }, { cause: error });
  }
  if (found !== undefined) return found;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `XML without <${root}>.`,
    details: document.slice(0, 500),
  });
}

/** A parser turns a plain carriage return into a line feed, and all white space in an attribute into spaces. */
const encode = (value: string, special: RegExp): string =>
  value.replace(special, (character) => references.get(character) ?? `&#${character.charCodeAt(0)};`);

/** `line`: what begins each line of the element, `\n` for the root. Default: all in one line. */
export function writeXml({ tag, attributes, children: all, content = '' }: XmlElement, line = ''): string {
  if (tag === '#text') return encode(content, /[<>&"'\r]/g);
  if (tag === '#comment') return `<!--${content}-->`;
  const pairs = Object.entries(attributes).map(
    ([name, value]) => ` ${name}="${encode(value, /[<>&"'\r\n\t]/g)}"`,
  );
  if (all.length === 0) return `<${tag}${pairs.join('')}/>`;
  const inner = line === '' || all.some((one) => one.tag === '#text') ? '' : `${line}  `;
  return `<${tag}${pairs.join('')}>${all.map((one) => inner + writeXml(one, inner)).join('')}${inner && line}</${tag}>`;
}
