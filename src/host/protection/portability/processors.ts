import { firstOf } from '../../../util/words.ts';
import type { PeerFacts } from './peerFacts.ts';

type CpuFacts = Pick<PeerFacts, 'cpuModel' | 'processor'>;

/**
 * Why a guest that has seen the processor of `own` cannot rely on that of `other`, worded to follow "the CPU".
 * Undefined if it can. More flags do no harm, so a host with newer microcode still takes VMs. Pure.
 */
export function cpuShortfall(own: CpuFacts, other: CpuFacts): string | undefined {
  const here = own.processor;
  const there = other.processor;
  // A host with an earlier release reports only the name.
  if (here === undefined || there === undefined)
    return own.cpuModel === other.cpuModel ? undefined : otherModel(own.cpuModel, other.cpuModel);
  const lacking = here.flags.filter((flag) => !there.flags.includes(flag));
  if (lacking.length > 0) return `lacks ${firstOf(lacking, 6)}`;
  // The kernel does not list every flag. So two models count as one only if libvirt finds no difference either.
  if (here.signature === there.signature || here.byLibvirt === there.byLibvirt) return undefined;
  return otherModel(here.signature, there.signature);
}

const otherModel = (here = 'unknown', there = 'unknown'): string =>
  `is another model (${there} instead of ${here})`;
