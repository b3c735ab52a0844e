import type { VmNeed } from '../../../contract/vm/vmNeeds.ts';
import type { VmRecord, VmSpec } from '../../ports/hypervisor.ts';
import { storagePlace } from '../../util/sharedPaths.ts';
import type { PortabilityView } from './findings.ts';
import { requirementsOf } from './requirements.ts';

/** What a VM needs from the host on which it starts, and which hosts have it. Pure. */
export function needsOf({ spec }: Pick<VmRecord, 'spec'>, view: PortabilityView): VmNeed[] {
  const peers = [...view.peers];
  const nowhereElse = Object.fromEntries(peers.map(([host]) => [host, false]));
  const places = spec.disks.flatMap(({ source, optional }) =>
    source === undefined || optional ? [] : [storagePlace(source, view)],
  );
  return [
    ...requirementsOf(spec).map(({ kind, what, isOn }) => ({
      kind,
      what,
      onHosts: Object.fromEntries(peers.map(([host, facts]) => [host, isOn(facts)])),
    })),
    ...all('processor', processorOf(spec)),
    ...all('firmware', [
      ...(spec.nvramPath === undefined ? [] : ['UEFI']),
      ...(spec.tpm === 'emulated' ? ['emulated TPM'] : []),
    ]),
    ...all('storage', [...new Set([...places, ...spec.files.map(({ path }) => path)])]),
    ...all('secret', spec.secrets ?? []),
    ...all('device', spec.hugePages === true ? ['huge pages'] : []),
    ...spec.hostDevices.map(({ name, replaceable }) => ({
      kind: 'device' as const,
      what: name,
      ...(replaceable ? {} : { onHosts: nowhereElse }),
    })),
    ...(spec.tpm === 'passthrough'
      ? [{ kind: 'device' as const, what: 'TPM of its host', onHosts: nowhereElse }]
      : []),
  ];
}

/** Needs that only a trial start can judge. */
const all = (kind: VmNeed['kind'], names: readonly string[]): VmNeed[] =>
  names.map((what) => ({ kind, what }));

/** Any CPU will do for a VM that sees the CPU of its host. */
const processorOf = ({ cpu }: VmSpec): string[] =>
  cpu.model === undefined ? [] : [`features of CPU model ${cpu.model}`];
