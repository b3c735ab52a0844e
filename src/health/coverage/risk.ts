import {
  type Acknowledgement,
  maxAcceptedLength,
  problemId,
} from '../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../contract/finding.ts';
import { firstOf } from '../../util/words.ts';
/** What an admin can accept of a risk: a VM, a repository. `key` is stored, so it never changes its form. */
export interface RiskItem {
  key: string;
  name: string;
}

/** A finding, and what the admin can accept of it. */
export interface Risk {
  finding: Finding;
  acceptable?: RiskItem[];
}

const acceptedSubject = 'accepted';

/** The acknowledgement in which admins accept risks of this kind. */
export const acceptanceId = (id: Finding['id']): string => problemId({ id, subject: acceptedSubject });

export const acceptedKeys = (id: Finding['id'], words: readonly Acknowledgement[]): Set<string> =>
  new Set(words.find(({ problem }) => problem === acceptanceId(id))?.accepted);

/** Sorted, so that every observer writes the same title. */
export const namesOf = (items: readonly { name: string }[]): string =>
  firstOf(items.map(({ name }) => name).sort(), 5);

/** One finding for the items that are open, and a note for the accepted ones, which their acknowledgement folds away. */
export function risksOf<Item extends RiskItem>(
  items: readonly Item[],
  words: readonly Acknowledgement[],
  findingOf: (some: readonly Item[]) => Finding,
): Risk[] {
  if (items.length === 0) return [];
  const keys = acceptedKeys(findingOf(items).id, words);
  const keyOf = ({ key }: Item): string => key.slice(0, maxAcceptedLength);
  const open = items.filter((item) => !keys.has(keyOf(item)));
  const accepted = items.filter((item) => keys.has(keyOf(item)));
  const risks: Risk[] = [];
  if (open.length > 0)
    risks.push({
      finding: findingOf(open),
      acceptable: open.map((item) => ({ key: keyOf(item), name: item.name })),
    });
  if (accepted.length > 0)
    risks.push({
      finding: { ...findingOf(accepted), severity: 'info', subject: acceptedSubject, remedy: undefined },
    });
  return risks;
}
