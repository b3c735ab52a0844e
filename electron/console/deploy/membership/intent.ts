import { isDeepStrictEqual } from 'node:util';
import type { ClusterChange } from '../../../../src/contract/deployment/change.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { listed } from '../../../../src/contract/listed.ts';
import { type Intent, withoutInventory } from '../record.ts';
import { targetOf } from './target.ts';

/*
 * Turns an admin's request into the intent that the hosts record. A request that comes while another change
 * is unfinished builds on the target of that change. So there is always a way on, even if a host or the
 * witness that the first change needs has died. Pure.
 */

/** The machine IDs of the hosts that a request names, and of the witness that the cluster has now. */
export interface Machines {
  added?: string | undefined;
  witness?: string | undefined;
  formerWitness?: string | undefined;
}

/** As it is recorded: without inventory IDs, and without fields that say nothing. */
function recorded({ remove = [], add, witness, fencing }: ClusterChange): ClusterChange {
  const request = {
    remove: remove.length === 0 ? undefined : [...new Set(remove)].toSorted(),
    add: add && { ...add, host: { ...add.host, hostId: '' } },
    witness: witness && { ...witness, hostId: '' },
    fencing,
  };
  return JSON.parse(JSON.stringify(request)) as ClusterChange;
}

export const isEmpty = (request: ClusterChange): boolean => isDeepStrictEqual(recorded(request), {});

/** True if the request only asks to finish the change that has begun. */
export function continues(begun: Intent, request: ClusterChange, { added, witness }: Machines): boolean {
  if (isEmpty(request)) return true;
  const isSameHost = request.add === undefined || begun.joining.some(({ machineId }) => machineId === added);
  const isSameWitness = !request.witness || begun.witness === witness;
  return isDeepStrictEqual(recorded(request), begun.request) && isSameHost && isSameWitness;
}

/** `base`: the deployed choices, or the target of `begun`. */
export function intentOf(
  base: DeploymentSpec,
  request: ClusterChange,
  machines: Machines,
  begun: Intent | undefined,
): Intent {
  const { remove = [], add } = request;
  const after = withoutInventory(targetOf(base, request));
  // Once a change has configured all hosts, those that joined are members, and those that left are gone.
  const open = begun?.isConfigured === true ? undefined : begun;
  const before = open?.before ?? withoutInventory(base);
  const isWitnessChanged = request.witness !== undefined || base.witness?.address !== after.witness?.address;
  const isFencingChanged = request.fencing !== undefined || base.fencing.method !== after.fencing.method;
  const changedHosts = remove.length + (add === undefined ? 0 : 1);
  const joining = [
    ...(open?.joining ?? []).filter(({ nodeName }) => ![...remove, add?.host.nodeName].includes(nodeName)),
    ...(add === undefined ? [] : [{ nodeName: add.host.nodeName, machineId: machines.added ?? '' }]),
  ];
  const leaving = leavingOf(base, remove, open);
  return {
    number: (begun?.number ?? 0) + 1,
    title: titleOf(before, after, { joining, leaving }),
    request: recorded(request),
    before,
    after,
    // Corosync can take or drop one host while it runs.
    pauses: begun !== undefined || isWitnessChanged || isFencingChanged || changedHosts > 1,
    joining,
    leaving,
    witness: after.witness && (machines.witness ?? open?.witness),
    formerWitnesses: [
      ...(begun?.formerWitnesses ?? []),
      ...(base.witness !== undefined && isWitnessChanged
        ? [{ address: base.witness.address, machineId: machines.formerWitness }]
        : []),
      // A witness that was reinstalled cannot be found any more, and has nothing to clean.
    ].filter(({ address, machineId }) => machineId !== undefined || address !== after.witness?.address),
  };
}

function leavingOf(
  { quorumDisks }: DeploymentSpec,
  remove: readonly string[],
  open: Intent | undefined,
): Intent['leaving'] {
  const byName = new Map(open?.leaving.map((one) => [one.nodeName, one]));
  for (const nodeName of remove) {
    const earlier = byName.get(nodeName);
    // Until its predecessor has left, a host of the same name has only been given packages.
    if (earlier !== undefined && earlier.hasLeft !== true) continue;
    const machineId = open?.joining.find((one) => one.nodeName === nodeName)?.machineId;
    byName.set(nodeName, { nodeName, machineId, quorumDisks, keepsDisk: earlier?.keepsDisk });
  }
  return [...byName.values()];
}

function titleOf(
  before: DeploymentSpec,
  { clusterName, witness, fencing }: DeploymentSpec,
  { joining, leaving }: Pick<Intent, 'joining' | 'leaving'>,
): string {
  const added = listed(joining.map(({ nodeName }) => nodeName));
  const removed = listed(leaving.map(({ nodeName }) => nodeName));
  if (added !== '' && removed !== '')
    return `Replace ${removed}${added === removed ? '' : ` with ${added}`} in ${clusterName}`;
  if (added !== '') return `Add ${added} to ${clusterName}`;
  if (removed !== '') return `Remove ${removed} from ${clusterName}`;
  if (before.witness === undefined && witness !== undefined) return `Add a witness to ${clusterName}`;
  if (before.witness !== undefined && witness === undefined) return `Remove the witness of ${clusterName}`;
  if (before.witness?.address !== witness?.address) return `Move the witness of ${clusterName}`;
  return isDeepStrictEqual(before.fencing, fencing)
    ? `Configure ${clusterName} again`
    : `Change the fencing of ${clusterName}`;
}
