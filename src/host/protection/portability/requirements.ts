import type { FindingId } from '../../../contract/findingIds.ts';
import type { VmNeed } from '../../../contract/vm/vmNeeds.ts';
import type { VmNic, VmSpec } from '../../ports/hypervisor.ts';
import type { PeerFacts } from './peerFacts.ts';

/** Something that a VM needs, and that each host publishes about itself. */
export interface Requirement {
  /** ID of the finding if a host does not have it. */
  id: FindingId;
  kind: VmNeed['kind'];
  /** "bridge vmbr7" */
  what: string;
  isOn: (facts: PeerFacts) => boolean;
}

export const requirementsOf = (spec: VmSpec): Requirement[] => [
  ...uniqueNics(spec.nics).flatMap(networkOf),
  ...platformOf(spec),
];

const uniqueNics = (nics: readonly VmNic[]): VmNic[] => [
  ...new Map(nics.map((nic) => [JSON.stringify(nic), nic])).values(),
];

function networkOf(nic: VmNic): Requirement[] {
  const kind = 'network';
  switch (nic.kind) {
    case 'bridge': {
      const what = `bridge ${nic.bridge}`;
      return [{ id: 'vm-bridge-missing', kind, what, isOn: ({ bridges }) => bridges.includes(nic.bridge) }];
    }
    case 'network': {
      const what = `active virtual network ${nic.network}`;
      return [
        { id: 'vm-network-missing', kind, what, isOn: ({ networks }) => networks.includes(nic.network) },
      ];
    }
    case 'direct': {
      const what = `network interface ${nic.interface}`;
      const isOn = ({ cards, bridges }: PeerFacts) => [...cards, ...bridges].includes(nic.interface);
      return [{ id: 'vm-card-missing', kind, what, isOn }];
    }
    case 'other':
      return [];
  }
}

function platformOf(spec: VmSpec): Requirement[] {
  const machine: Requirement = {
    id: 'vm-machine-missing',
    kind: 'processor',
    what: `machine type ${spec.arch} ${spec.machine}`,
    isOn: (facts) => mayHaveMachine(facts, spec),
  };
  if (!spec.accelerated) return [machine];
  const what = 'hardware virtualisation (KVM)';
  const isOn = ({ acceleration }: PeerFacts) => acceleration;
  return [machine, { id: 'vm-acceleration-missing', kind: 'processor', what, isOn }];
}

/**
 * Hosts publish the machine types of their own architecture only. For other architectures we assume the best:
 * every x86_64 host also runs 32-bit guests, and only a trial shows whether a host can emulate anything else.
 */
const mayHaveMachine = ({ arch, machines }: PeerFacts, spec: VmSpec): boolean =>
  arch === spec.arch ? machines.includes(spec.machine) : !spec.accelerated || spec.arch === 'i686';
