import type { KvmMove } from '../../../../contract/host-api/kvmMove.ts';
import { offers } from '../../../../contract/vmware/probe.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import type { ListedVm } from '../../../store/useClusterVms.ts';
import { probe } from '../texts/hosts.ts';
import { prepare as words } from '../texts/moves.ts';

export const listed = ({ uuid, name, host }: EsxiVm): ListedVm => ({
  uuid,
  name,
  home: host.name,
  runningOn: [],
});

/** Undefined if a move can begin. One that is ready may be prepared again, for example for another host. */
export function whyNotMovable(
  { uuid, valid, host, findings }: EsxiVm,
  moves: readonly KvmMove[],
): string | undefined {
  if (!host.live) return words.silent(host.name);
  if (!valid) return words.invalid;
  if (!offers(host.known.probe, 'backup')) return probe.notProved(host.name, host.known.probe !== undefined);
  const phase = moves.find((move) => move.uuid === uuid)?.phase ?? 'failed';
  if (phase !== 'failed' && phase !== 'ready') return words.moving;
  return findings.find(({ severity }) => severity === 'error')?.title;
}
