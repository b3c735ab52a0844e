import type { Finding } from '../../../../contract/finding.ts';
import type { InputStep } from '../draft/toSpec.ts';
import type { LineId } from './lines.ts';

/** The line that a finding of the check concerns. Findings about a host itself belong to `hosts`. */
export function lineOfFinding({ id, subject }: Finding, poisonPillDisks: readonly string[]): LineId {
  if (id === 'duplicate-name') return 'name';
  if (
    /^(heartbeat|serial|dispatch|port-in-use|address|uneven|duplicate-address|one-link|single-link|unencrypted)/.test(
      id,
    )
  ) {
    return 'links';
  }
  if (/^(shared-folder|storage-)/.test(id)) return 'folder';
  if (/^(fence|poison-pill|watchdog-needs)/.test(id)) return 'fencing';
  if (id.includes('watchdog')) return 'watchdog';
  if (/^(device|image|no-quorum)/.test(id)) {
    return subject !== undefined && poisonPillDisks.includes(subject) ? 'fencing' : 'quorumDisks';
  }
  return 'hosts';
}

/** The line that a field belongs to. The names of the fields are those of `fieldNames`. */
export function lineOfField(step: InputStep, field: string): LineId {
  switch (step) {
    case 'hosts':
      return 'hosts';
    case 'network':
      return field === 'clusterName' || field.startsWith('nodeName') ? 'name' : 'links';
    case 'storage':
      return field.startsWith('sharedFolder') ? 'folder' : 'quorumDisks';
    case 'fencing':
      return field.startsWith('watchdog') ? 'watchdog' : 'fencing';
  }
}
