import type { SystemSection } from '../../contract/host-api/hostState.ts';
import { minuteMs } from '../../util/units.ts';
import type { Host } from '../host.ts';
import { findingOf } from '../util/findingOf.ts';
import { type SectionReaders, sectionReaders } from './sectionReaders.ts';

/** Every host of the cluster may ask within this time. */
const systemFreshMs = minuteMs;

/**
 * Readers for an agent that no one watches. The section `system` is not cached by `cachedHost`: it starts
 * tools, and its question for the version would start a libvirt that an admin has stopped. The list of VMs
 * never does.
 */
export function sparingReaders(cachedHost: Host): SectionReaders {
  const readers = sectionReaders(cachedHost);
  let last: { section: SystemSection; at: number } | undefined;
  const system = async (): Promise<SystemSection> => {
    try {
      await cachedHost.hypervisor.vms();
    } catch (error) {
      if (last === undefined) throw error;
      const { section } = last;
      const silent = findingOf(error, {
        id: 'hypervisor-unreachable',
        severity: 'error',
        host: section.nodeName,
      });
      const hypervisor = { kind: section.hypervisor.kind, reachable: false };
      return { ...section, hypervisor, problems: [...section.problems, silent] };
    }
    const at = cachedHost.clock.elapsed();
    const hasError = last?.section.problems.some(({ severity }) => severity === 'error') === true;
    if (last === undefined || hasError || at - last.at > systemFreshMs)
      last = { section: await readers.system(), at };
    return last.section;
  };
  return { ...readers, system };
}
