import type { Finding } from '../../../../contract/finding.ts';
import { isOfFamily } from '../../../../contract/findingIds.ts';
import type { LineId } from '../draft/lineOfField.ts';

const aboutLinks = [
  'heartbeat',
  'serial',
  'dispatch',
  'port-in-use',
  'address',
  'addresses',
  'uneven',
  'duplicate-address',
  'one-link',
  'single-link',
  'unencrypted',
] as const;

/** The line that a finding of the check concerns. Findings about a host itself belong to `hosts`. */
export function lineOfFinding({ id, subject }: Finding, poisonPillDisks: readonly string[]): LineId {
  if (id === 'duplicate-name' || id === 'clashing-names') return 'name';
  if (isOfFamily(id, 'witness')) return 'witness';
  if (isOfFamily(id, ...aboutLinks)) return 'links';
  if (isOfFamily(id, 'shared-folder', 'storage')) return 'folder';
  if (isOfFamily(id, 'fence', 'fenced', 'poison-pill', 'watchdog-needs')) return 'fencing';
  if (isOfFamily(id, 'watchdog', 'no-watchdog', 'software-watchdog', 'shorter-watchdog')) return 'watchdog';
  if (!isOfFamily(id, 'device', 'devices', 'image', 'no-quorum')) return 'hosts';
  return subject !== undefined && poisonPillDisks.includes(subject) ? 'fencing' : 'quorumDisks';
}
