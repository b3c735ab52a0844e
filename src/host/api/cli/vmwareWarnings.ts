import { inSentences } from '../../../contract/finding.ts';
import { printableLine } from '../../../contract/printable.ts';
import { vcenterWarnings } from '../../../planner/vmware/vcenter.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import type { Host } from '../../host.ts';

/** Lines for an admin who has protected these hosts. It asks them itself, since this host need not be the keeper. */
export async function protectWarnings(host: Host, names: readonly string[]): Promise<string> {
  const asked = names.map((name) =>
    withHost(host, name, ({ vmware }) => vmware.state()).then(
      ({ vcenter }) => vcenterWarnings(name, vcenter).map(inSentences),
      () => [`${name} does not answer, so it is not known whether a vCenter manages it.`],
    ),
  );
  return (await Promise.all(asked))
    .flat()
    .map((line) => `warning: ${printableLine(line)}\n`)
    .join('');
}
