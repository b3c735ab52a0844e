import { element, findAll, type XmlElement } from '../../../../../src/util/xml.ts';

/* The few edits of Pacemaker's configuration that deployment makes with `cibadmin`. */

/** `--modify --allow-create`: elements are matched by tag and ID. */
export function merged(present: XmlElement, wanted: XmlElement): XmlElement {
  const isSame = (one: XmlElement, other: XmlElement): boolean =>
    one.tag === other.tag && one.attributes['id'] === other.attributes['id'];
  const kept = present.children.map((child) => {
    const update = wanted.children.find((one) => isSame(one, child));
    return update === undefined ? child : merged(child, update);
  });
  const added = wanted.children.filter((one) => !present.children.some((child) => isSame(one, child)));
  return element(present.tag, { ...present.attributes, ...wanted.attributes }, [...kept, ...added]);
}

/** Throws if a constraint would be left without its resource, which Pacemaker refuses too. */
export function without(cib: XmlElement, isDeleted: (one: XmlElement) => boolean): XmlElement {
  const pruned = (node: XmlElement): XmlElement => ({
    ...node,
    children: node.children.filter((one) => !isDeleted(one)).map(pruned),
  });
  const result = pruned(cib);
  const ids = findAll(result, () => true).map(({ attributes }) => attributes['id']);
  const [orphan] = findAll(result, ({ attributes: { rsc } }) => rsc !== undefined && !ids.includes(rsc));
  if (orphan !== undefined) throw new Error(`${orphan.attributes['id']} has lost its resource`);
  return result;
}

/** Understands only a union of paths that end in a tag with tests of equality, any of which may hold. */
export const matching =
  (xpath: string) =>
  ({ tag, attributes }: XmlElement): boolean =>
    xpath
      .split('|')
      .some(
        (path) =>
          path.includes(`/${tag}[`) &&
          !path.includes('virtual-ip') &&
          [...path.matchAll(/@(\w+)='([^']*)'/g)].some(([, name = '', value]) => attributes[name] === value),
      );
