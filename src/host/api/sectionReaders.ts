import type { SectionName, Sections } from '../../contract/host-api/hostState.ts';
import { LoadReader } from '../cluster/load/load.ts';
import type { Host } from '../host.ts';
import { PortabilityReader } from '../protection/portability/reader.ts';
import { readReplicasSection } from '../replicas/status.ts';
import { readBackupsSection } from './sections/backups.ts';
import { readCluster } from './sections/cluster.ts';
import { readFailoverSection } from './sections/failover.ts';
import { readHistorySection } from './sections/history.ts';
import { readPolicySection } from './sections/policy.ts';
import { QuorumDisksReader } from './sections/quorumDisks.ts';
import { readSystem } from './sections/system.ts';
import { readTrialsSection } from './sections/trials.ts';
import { VmsReader } from './sections/vms.ts';
import { readVmwareSection } from './sections/vmware.ts';

export type SectionReaders = { [K in SectionName]: () => Promise<Sections[K]> };

/** The readers of one host. They remember earlier results to detect changes. */
export function sectionReaders(host: Host): SectionReaders {
  const portability = new PortabilityReader(host);
  const vms = new VmsReader(host, portability);
  const load = new LoadReader(host);
  const quorumDisks = new QuorumDisksReader(host);
  // Hashes of the present VMs, to compare the definitions on the disk with. Undefined while the VMs are
  // unknown.
  let hashes: ReadonlyMap<string, string> | undefined;
  let names: ReadonlyMap<string, string> = new Map();
  const readVms = async (): Promise<Sections['vms']> => {
    try {
      const section = await vms.read();
      names = new Map(section.vms.map(({ uuid, name }) => [uuid, name]));
      // If all VMs are unknown, the hypervisor does not answer. If only some are, what we know of the others
      // still counts.
      const silent = section.vms.length > 0 && section.vms.every(({ state }) => state === 'unknown');
      hashes = silent
        ? undefined
        : new Map(section.vms.map(({ uuid, definitionHash }) => [uuid, definitionHash]));
      return section;
    } catch (error) {
      hashes = undefined;
      throw error;
    }
  };
  return {
    system: () => readSystem(host, portability),
    load: () => load.read(),
    vms: readVms,
    cluster: () => readCluster(host),
    quorumDisks: () => quorumDisks.read(hashes),
    policy: () => readPolicySection(host, (uuid) => names.get(uuid) ?? uuid),
    failover: () => readFailoverSection(host),
    history: () => readHistorySection(host),
    backups: () => readBackupsSection(host),
    replicas: () => readReplicasSection(host),
    trials: () => readTrialsSection(host),
    vmware: () => readVmwareSection(host),
  };
}
