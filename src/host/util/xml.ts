import { XMLBuilder, XMLParser } from 'fast-xml-parser';
import { MinimeError } from '../../contract/errors.ts';
import { limits } from '../../contract/limits.ts';
import { xmlBuilderOptions, xmlParserOptions } from '../../contract/xmlOptions.ts';

/**
 * An element as parsed by fast-xml-parser: attributes under `@name`, children under their names, text under
 * `#`. Any of them may be missing in the output of tools.
 */
export interface XmlNode {
  readonly [key: string]: unknown;
}

const parser = new XMLParser({
  ...xmlParserOptions,
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  textNodeName: '#',
  alwaysCreateTextNode: true,
  parseTagValue: false,
  parseAttributeValue: false,
  trimValues: false,
  processEntities: true,
});

/** Parses a document and returns its root, which must be `root`. Throws `invalid-input`. */
export function parseXml(document: string, root: string): XmlNode {
  let parsed: unknown;
  try {
    parsed = parser.parse(document, true);
  } catch (error) {
    throw unreadableXml(root, error);
  }
  const node = isNode(parsed) ? parsed[root] : undefined;
  if (isNode(node)) return node;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `XML without <${root}>.`,
    details: document.slice(0, 500),
  });
}

/** For an error of the parser. */
export function unreadableXml(root: string, error: unknown): MinimeError {
  const message = String(error).includes('Maximum nested tags')
    ? `The XML of <${root}> has more than ${limits.xmlDepth.value} levels of elements.`
    : `Not well-formed XML where <${root}> was expected.`;
  return new MinimeError({ kind: 'invalid-input', message, details: String(error) }, { cause: error });
}

const isNode = (value: unknown): value is XmlNode =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export function children(node: XmlNode | undefined, name: string): XmlNode[] {
  const value = node?.[name];
  if (Array.isArray(value)) return value.filter(isNode);
  return isNode(value) ? [value] : [];
}

export const child = (node: XmlNode | undefined, name: string): XmlNode | undefined =>
  children(node, name)[0];

/** Empty if the attribute is missing. */
export function attribute(node: XmlNode | undefined, name: string): string {
  const value = node?.[`@${name}`];
  return typeof value === 'string' ? value : '';
}

/** The trimmed text. Empty if there is none. */
export function text(node: XmlNode | undefined): string {
  const value = node?.['#'];
  return typeof value === 'string' ? value.trim() : '';
}

const builder = new XMLBuilder({
  ...xmlBuilderOptions,
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  textNodeName: '#',
  suppressEmptyNode: true,
});

/**
 * A document with `node` as its root, in the form that `parseXml` returns. Elements with the same name are
 * grouped together.
 */
export const writeXml = (root: string, node: XmlNode): string => builder.build({ [root]: node });
