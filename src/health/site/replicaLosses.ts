import { lossInWords, type ReplicasSection } from '../../contract/vm/replicas.ts';
import { firstOf } from '../../util/words.ts';

interface Loss {
  name: string;
  lossS?: number | undefined;
}

const named = (vms: readonly Loss[]): string[] =>
  vms.flatMap(({ name, lossS }) => (lossS === undefined ? [] : `${name} (${lossInWords(lossS)})`));

/** What replicated VMs may lose if an admin confirms now that this host is off. `onEsxi`: its VMs, if it is an ESXi host. */
export function lossesIfOff(
  host: string,
  sections: readonly ReplicasSection[],
  onEsxi: readonly Loss[],
): string[] {
  const held = sections
    .flatMap((each) => each.held)
    .filter(({ from, ofVmware }) => from === host && !ofVmware);
  const own = sections.flatMap(({ sent }) => sent).filter(({ peer = host }) => peer === host);
  const lost = named([...onEsxi, ...held]);
  const doubtful = named(own.map(({ name, uncheckedS }) => ({ name, lossS: uncheckedS })));
  const sentences = [];
  if (lost.length > 0)
    sentences.push(
      `These start from their replicas, and lose at most this much: ${firstOf(lost, 10)}. Beyond its limit, a VM waits for you. After a clean stop of ${host}, they usually lose nothing.`,
    );
  if (doubtful.length > 0)
    sentences.push(
      `These may have failed over to ${host}, and run on there: ${firstOf(doubtful, 10)}. If so, they start from their old disks, which lack up to that much, whatever their limit. Bring ${host} back if you can.`,
    );
  return sentences;
}
