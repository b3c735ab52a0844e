import { children, parseAll, writeXml, type XmlElement } from '../../../../src/util/xml.ts';

export const toXml = (root: XmlElement): string => `${writeXml(root, '\n')}\n`;

/** A CIB or a part of it, without the comments that an admin may have added. Throws if there is no element. */
export function parseCib(document: string): XmlElement {
  const root = parseAll(document).find(({ content }) => content === undefined);
  if (root === undefined) throw new SyntaxError('This XML has no root element.');
  return onlyElements(root);
}

const onlyElements = (node: XmlElement): XmlElement => ({
  ...node,
  children: children(node).map(onlyElements),
});
