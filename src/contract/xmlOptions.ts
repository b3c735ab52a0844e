import { limits } from './limits.ts';

/*
 * Every parser and builder of fast-xml-parser takes these options. With its defaults, the library leaves character
 * references such as `&#xFC;` as text, refuses or renames elements that are called like a property of JavaScript's
 * objects, and writes `a="true"` without the value.
 */

/** No XML name contains it. */
const mark = '~';
const marked = (name: string): string =>
  name === 'prototype' || name in Object.prototype ? `${name}${mark}` : name;

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" };
const reference = /&(?:(lt|gt|amp|quot|apos)|#(\d+|x[\da-fA-F]+));/g;

function decode(text: string): string {
  if (!text.includes('&')) return text;
  return text.replace(reference, (whole, name: string | undefined, number: string | undefined) => {
    if (name !== undefined) return entities[name] ?? whole;
    const code = Number(`0${number}`);
    return code > 0 && code <= 0x10_ff_ff ? String.fromCodePoint(code) : whole;
  });
}

const ignore = (): void => undefined;

export const xmlParserOptions = {
  maxNestedTags: limits.xmlDepth.value - 1,
  transformTagName: marked,
  transformAttributeName: marked,
  // Entities that a document declares are never expanded: neither libvirt nor Pacemaker writes any.
  entityDecoder: {
    decode,
    reset: ignore,
    setXmlVersion: ignore,
    addInputEntities: ignore,
    setExternalEntities: ignore,
  },
};

const references = new Map(Object.entries(entities).map(([name, character]) => [character, `&${name};`]));
const encoder =
  (special: RegExp) =>
  (_name: string, value: unknown): unknown =>
    typeof value === 'string'
      ? value.replace(special, (character) => references.get(character) ?? `&#${character.charCodeAt(0)};`)
      : value;

export const xmlBuilderOptions = {
  // With room for the levels that Minime adds.
  maxNestedTags: 2 * limits.xmlDepth.value,
  suppressBooleanAttributes: false,
  sanitizeName: (name: string): string => (name.endsWith(mark) ? name.slice(0, -mark.length) : name),
  processEntities: false,
  // A parser turns a plain carriage return into a line feed, and all white space in an attribute into spaces.
  tagValueProcessor: encoder(/[<>&"'\r]/g),
  attributeValueProcessor: encoder(/[<>&"'\r\n\t]/g),
};
