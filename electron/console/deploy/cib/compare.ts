import { findAll, type XmlElement } from '../../../../src/util/xml.ts';

/**
 * True if `live` contains everything in `wanted`, with equal attributes. Elements are matched by id, or by
 * tag if they have none. Anything else in the live CIB (policy, the admin's own resources) is ignored.
 */
export function containsAll(live: XmlElement, wanted: XmlElement): boolean {
  const byId = new Map(
    findAll(withoutStatus(live), (one) => one.attributes['id'] !== undefined).map((one) => [
      one.attributes['id'],
      one,
    ]),
  );
  const equal = (one: XmlElement): boolean => {
    const { id } = one.attributes;
    if (id === undefined) return one.children.every(equal);
    const there = byId.get(id);
    return (
      there !== undefined &&
      there.tag === one.tag &&
      Object.entries(one.attributes).every(([name, value]) => there.attributes[name] === value) &&
      one.children.every(equal)
    );
  };
  return equal(wanted);
}

/** True if an element with this tag and id exists at all. */
export function hasElement(live: XmlElement, wanted: XmlElement): boolean {
  const { id } = wanted.attributes;
  return (
    findAll(withoutStatus(live), (one) => one.tag === wanted.tag && one.attributes['id'] === id).length > 0
  );
}

/** The value of a cluster property. Undefined if it is not set. */
export function property(live: XmlElement, name: string): string | undefined {
  const sets = findAll(live, (one) => one.tag === 'crm_config');
  return sets.flatMap((set) => findAll(set, (one) => one.attributes['name'] === name))[0]?.attributes[
    'value'
  ];
}

/** The status section repeats resource ids, which would match too. */
function withoutStatus(cib: XmlElement): XmlElement {
  return { ...cib, children: cib.children.filter((part) => part.tag !== 'status') };
}
