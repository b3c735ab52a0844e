import { XMLBuilder, XMLParser } from 'fast-xml-parser';
import { xmlBuilderOptions, xmlParserOptions } from '../../../../contract/xmlOptions.ts';
import { unreadableXml } from '../../../util/xml.ts';

/** One XML element, as parsed with `preserveOrder`: its name maps to its children, `:@` to its attributes. */
export type Element = Record<string, unknown>;

const format = {
  ignoreAttributes: false,
  attributeNamePrefix: '',
  preserveOrder: true,
  commentPropName: '#comment',
} as const;
const parser = new XMLParser({ ...xmlParserOptions, ...format, parseTagValue: false, trimValues: false });
const builder = new XMLBuilder({ ...xmlBuilderOptions, ...format });

/** Parses the definition of a VM. Throws `invalid-input`. */
export function parseElements(xml: string): Element[] {
  try {
    return parser.parse(xml);
  } catch (error) {
    throw unreadableXml('domain', error);
  }
}

export const writeElements = (document: Element[]): string => builder.build(document);

export const childrenOf = (elements: Element[], name: string): Element[] | undefined =>
  elements.find((each) => name in each)?.[name] as Element[] | undefined;

export const without = (elements: unknown, names: readonly string[]): Element[] =>
  (elements as Element[]).filter((each) => !names.some((name) => name in each));

export function attributesOf(element: Element): Record<string, string> {
  element[':@'] ??= {};
  return element[':@'] as Record<string, string>;
}

export function setText(element: Element, name: string, text: string): void {
  element[name] = [{ '#text': text }];
}
