import type { ClusterChange } from '../../../../contract/deployment/change.ts';
import { type DeploymentSpec, usesSbd } from '../../../../contract/deployment/deployment.ts';
import { isSameJson } from '../../../../contract/stored/unknownFields.ts';
import type { DeployState } from '../draft/deployStore.ts';
import { type DeployDraft, emptyDraft } from '../draft/draft.ts';
import { toFencing } from '../draft/toSpec.ts';

const changeKinds = [
  'addHost',
  'replaceHost',
  'removeHost',
  'addWitness',
  'changeWitness',
  'changeFencing',
  'finishChange',
] as const;

/** What the admin has set out to do. It decides which fields come first; all lead to the same call. */
export type ChangeKind = (typeof changeKinds)[number];

export const isChangeKind = (text: string | null): text is ChangeKind =>
  changeKinds.some((kind) => kind === text);

export type NamedHost = Pick<DeploymentSpec['hosts'][number], 'hostId' | 'nodeName'>;

/** The wizard's fields for the witness and the fencing that `spec` has. `watchdog`: one that all hosts have. */
export function fencingDraft(spec: DeploymentSpec, hosts: readonly NamedHost[], watchdog = ''): DeployDraft {
  const { fencing, witness, quorumDisks } = spec;
  const sbd = usesSbd(fencing) ? fencing : fencing.method === 'manual' ? fencing.insteadOf : undefined;
  const byId = <T>(valueOf: (nodeName: string) => T): Record<string, T> =>
    Object.fromEntries(hosts.map(({ hostId, nodeName }) => [hostId, valueOf(nodeName)]));
  // Only the field of a poison-pill disk stands for "none" when it is empty.
  const none = fencing.method === 'sbd-disk' ? '' : 'none';
  return {
    ...emptyDraft(),
    hostIds: hosts.map(({ hostId }) => hostId),
    nodeNames: byId((name) => name),
    quorumDisks: quorumDisks.kind,
    quorumDevices: byId((name) => (quorumDisks.kind === 'device' ? (quorumDisks.devices[name] ?? '') : '')),
    fencing: fencing.method,
    witness,
    watchdog: sbd === undefined ? watchdog : sbd.watchdog === 'none' ? none : sbd.watchdog.device,
    watchdogS: String(sbd?.watchdogS ?? ''),
    ...(fencing.method === 'sbd-disk' && { poisonPillDisks: fencing.devices }),
    ...(fencing.method === 'agent' && {
      agent: fencing.agent,
      agentShared: fencing.shared,
      agentPerHost: byId((name) => fencing.perHost[name] ?? {}),
      agentPerHostNames: [...new Set(Object.values(fencing.perHost).flatMap((one) => Object.keys(one)))],
    }),
  };
}

/**
 * What differs from the fields that the admin began with. Fencing that is left out stays, or follows the
 * number of votes. `change` is null if a field is wrong.
 */
export function fencingChange(
  first: DeployDraft,
  { draft, agent }: Pick<DeployState, 'draft' | 'agent'>,
): { change: Pick<ClusterChange, 'witness' | 'fencing'> | null; problems: Record<string, string> } {
  const rest = (one: DeployDraft) => ({ ...one, witness: undefined, touched: undefined });
  const isFencingChanged = !isSameJson(rest(first), rest(draft));
  // Fields that are not sent need not be complete: the passwords of an agent are never shown.
  const { choice, problems } = toFencing(isFencingChanged ? draft : { ...draft, fencing: 'manual' }, agent);
  if (choice === null) return { change: null, problems };
  const change = {
    ...(!isSameJson([first.witness], [draft.witness]) && { witness: choice.witness ?? null }),
    ...(isFencingChanged && { fencing: choice.fencing }),
  };
  return { change, problems };
}
