import { newFencingNames } from '../../../../src/contract/cluster/fencingNames.ts';
import { findAll, type XmlElement } from '../../../../src/util/xml.ts';
import { property } from './compare.ts';

/**
 * The renamed properties of a configuration, under their new names. Deployment writes the old names, which every
 * version reads: hosts are upgraded one by one.
 */
export const underNewNames = (wanted: XmlElement): { name: string; value: string }[] =>
  [...newFencingNames].flatMap(([old, name]) => {
    const value = property(wanted, old);
    return value === undefined ? [] : [{ name, value }];
  });

/** The pairs of the live CIB that override a wanted property by its new name, with the wanted value. */
export function overridingPairs(live: XmlElement, wanted: XmlElement): XmlElement[] {
  const settings = findAll(live, ({ tag }) => tag === 'crm_config');
  return underNewNames(wanted).flatMap(({ name, value }) =>
    settings
      .flatMap((one) => findAll(one, ({ attributes }) => attributes['name'] === name))
      .map((pair) => ({ ...pair, attributes: { ...pair.attributes, value } })),
  );
}
