import type { ClusterChange } from '../../../../src/contract/deployment/change.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { listed } from '../../../../src/contract/listed.ts';
import { type ClusterRef, type DeployContext, type Node, unreachable } from '../context.ts';
import { testPath } from '../facts/answers.ts';
import { probeOf } from '../facts/probe.ts';
import type { Intent } from '../record.ts';
import { type Installed, survey } from '../removal/installed.ts';
import { requireDown } from '../removal/requireDown.ts';
import { continues, intentOf, isEmpty, type Machines } from './intent.ts';
import { hostWith, MACHINE_ID, presentWitness, textOn } from './machines.ts';
import { recordOf } from './members.ts';

/* This file finds out what a change has to do now, and on which machines. It changes nothing. */

export type Reading = Pick<DeployContext, 'hosts' | 'signal'>;

export interface Leaver {
  nodeName: string;
  /** Its inventory ID, if this console knows the machine. */
  hostId: string | undefined;
  /** `installed`: it has Minime's files. `cleaned`: an earlier attempt took them off. `lost`: dead or reinstalled. */
  state: 'installed' | 'cleaned' | 'lost';
  installed?: Installed;
}

export interface Situation {
  clusterId: string;
  intent: Intent;
  /** The target, with the inventory IDs of this console. */
  after: DeploymentSpec;
  /** The members that stay. */
  remaining: [Installed, ...Installed[]];
  /** The hosts that have yet to leave. */
  leaving: Leaver[];
  /** The inventory IDs of former witnesses, where they are connected. */
  formerWitnesses: { address: string; hostId: string | undefined }[];
  /** The change that was unfinished, if any, and whether `intent` is another one. */
  begun: Intent | undefined;
  supersedes: boolean;
  isPaused: boolean;
  /** False if no engine runs that could say whether the lost hosts are off. */
  canTellOff: boolean;
}

/** An admin asks to finish a change, but none has begun. `found`: the members that answer. */
interface NothingToDo {
  found: Installed[];
}

const PAUSE = `${hostPaths.state}/pause.json`;

/** The choices that a change starts from: those that are deployed, or the target of an unfinished change. */
export async function baseOf(
  cluster: ClusterRef,
  context: Reading,
  { remove = [], add }: ClusterChange = {},
): Promise<{ base: DeploymentSpec; begun: Intent | undefined; found: Installed[] }> {
  const { installed: found } = await survey(cluster, context);
  const [begun] = found
    .flatMap(({ existing }) => existing.record?.change ?? [])
    .toSorted((one, other) => other.number - one.number);
  const staying = found.map(({ node }) => node).filter(({ name }) => !remove.includes(name));
  if (begun === undefined && staying.length === 0)
    throw unreachable(
      listed(
        cluster.members.map(({ nodeName }) => nodeName),
        'or',
      ),
    );
  const spec =
    begun?.after ?? (await recordOf(cluster, staying, context.signal, remove[0] ?? add?.host.nodeName)).spec;
  return { base: await withHostIds(spec, begun, cluster, context), begun, found };
}

async function withHostIds(
  spec: DeploymentSpec,
  intent: Intent | undefined,
  { members }: ClusterRef,
  context: Reading,
): Promise<DeploymentSpec> {
  const idOf = async (name: string): Promise<string | undefined> => {
    const joining = intent?.joining.find(({ nodeName }) => nodeName === name);
    if (joining === undefined) return members.find(({ nodeName }) => nodeName === name)?.hostId;
    return await hostWith(MACHINE_ID, joining.machineId, context);
  };
  const hosts = spec.hosts.map(async (host) => ({ ...host, hostId: (await idOf(host.nodeName)) ?? '' }));
  return { ...spec, hosts: await Promise.all(hosts) };
}

/** Rejects if the change is impossible, or if a machine that it needs cannot be reached. */
export async function situationOf(
  cluster: ClusterRef,
  request: ClusterChange,
  context: Reading,
): Promise<Situation | NothingToDo> {
  const { base, begun, found } = await baseOf(cluster, context, request);
  if (begun === undefined && isEmpty(request)) return { found };
  const machines = await machinesOf(base, request, found, context);
  const isContinued = begun !== undefined && continues(begun, request, machines);
  if (!isContinued) mustBeKnown(request, base, cluster);
  const planned = isContinued ? begun : intentOf(base, request, machines, begun);
  const after = await withMachines(planned, request, cluster, context);
  const remaining = remainingOf(planned, found);
  const leaving = await Promise.all(
    planned.leaving.filter(({ hasLeft }) => !hasLeft).map((one) => leaverOf(one, planned, cluster, context)),
  );
  const marks = await Promise.all(
    after.hosts.map(async ({ hostId }) => {
      const remote = context.hosts.get(hostId);
      return remote !== undefined && (await testPath(probeOf(remote, context.signal), '-e', PAUSE));
    }),
  );
  const isPaused = marks.includes(true);
  const judge = isPaused ? undefined : remaining.find(({ existing }) => existing.pacemakerRunning);
  // A lost host that still ran would remain a member, unaware of its removal.
  for (const { nodeName, state } of leaving)
    if (state === 'lost' && judge !== undefined) await requireDown(judge.node, nodeName, context.signal);
  const intent = { ...planned, leaving: await withFates(planned.leaving, leaving, context) };
  const needsStop = isPaused || (judge === undefined && leaving.length > 0);
  return {
    ...{ clusterId: cluster.clusterId, after, remaining, leaving, begun, isPaused },
    intent: { ...intent, pauses: intent.pauses || needsStop },
    formerWitnesses: await Promise.all(
      intent.formerWitnesses
        .filter(({ machineId }) => machineId === undefined || machineId !== intent.witness)
        .map(async ({ address, machineId }) => ({
          address,
          hostId: await hostWith(MACHINE_ID, machineId, context),
        })),
    ),
    supersedes: begun !== undefined && !isContinued,
    canTellOff: judge !== undefined,
  };
}

function mustBeKnown({ remove = [] }: ClusterChange, base: DeploymentSpec, { members }: ClusterRef): void {
  // A removal by an earlier release may have been interrupted after the others had dropped the host.
  const names = [...base.hosts, ...members].map(({ nodeName }) => nodeName);
  const unknown = remove.find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw new MinimeError({
    kind: 'not-found',
    host: unknown,
    message: `${unknown} is not a host of ${base.clusterName}.`,
  });
}

async function machinesOf(
  base: DeploymentSpec,
  { add, witness }: ClusterChange,
  found: readonly Installed[],
  context: Reading,
): Promise<Machines> {
  const machineOf = async (hostId: string | undefined): Promise<string | undefined> =>
    hostId === undefined ? undefined : await textOn(hostId, MACHINE_ID, context);
  const mustAnswer = async (hostId: string, name: string): Promise<string> => {
    const machineId = await machineOf(hostId);
    if (machineId === undefined) throw unreachable(name);
    return machineId;
  };
  const isWitnessConcerned = base.witness !== undefined && (add !== undefined || witness !== undefined);
  const present = isWitnessConcerned
    ? await machineOf(
        await presentWitness(
          found.map(({ node }) => node),
          context,
        ),
      )
    : undefined;
  return {
    added: add && (await mustAnswer(add.host.hostId, add.host.nodeName)),
    witness: witness?.hostId ? await mustAnswer(witness.hostId, witness.address) : present,
    formerWitness: present,
  };
}

/** The target with the inventory IDs of its hosts, and of the witness if that has to sign a key. */
async function withMachines(
  intent: Intent,
  { add, witness: chosen }: ClusterChange,
  cluster: ClusterRef,
  context: Reading,
): Promise<DeploymentSpec> {
  const { witness, ...spec } = await withHostIds(intent.after, intent, cluster, context);
  const hosts = spec.hosts.map((host) => (host.nodeName === add?.host.nodeName ? add.host : host));
  const absent = hosts.filter(({ hostId }) => !context.hosts.has(hostId)).map(({ nodeName }) => nodeName);
  if (absent.length > 0) throw notThere(absent);
  if (witness === undefined) return { ...spec, hosts };
  const hostId = chosen?.hostId || (await hostWith(MACHINE_ID, intent.witness, context));
  const mustSign =
    intent.isConfigured !== true && (intent.joining.length > 0 || intent.witness !== undefined);
  if (mustSign && hostId === undefined)
    throw new MinimeError({
      kind: 'unreachable',
      host: witness.address,
      message: `The witness ${witness.address} is not among the connected hosts.`,
      cause: 'It has to sign the keys with which the hosts ask for its vote.',
      remedy:
        'Add it under Hosts, or connect to it. If it is dead or was reinstalled, choose a witness, or none, as part of this change.',
    });
  return { ...spec, hosts, witness: { ...witness, hostId: hostId ?? '' } };
}

const notThere = (names: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    host: names[0],
    message: `${listed(names)} cannot be reached.`,
    cause: 'All hosts that the cluster is to have take part in a change.',
    remedy: `Connect to ${listed(names)}, and try again. A host that is gone for good must leave with this change: choose it in “Replace a host” or “Remove from cluster”.`,
  });

function remainingOf({ after, joining }: Intent, found: readonly Installed[]): Situation['remaining'] {
  const names = after.hosts
    .map(({ nodeName }) => nodeName)
    .filter((name) => !joining.some(({ nodeName }) => nodeName === name));
  const [first, ...others] = names.map((name) => {
    const member = found.find(({ node }) => node.name === name);
    if (member === undefined) throw notThere([name]);
    if (member.existing.manifest !== undefined) return member;
    throw new MinimeError({
      kind: 'conflict',
      host: name,
      message: `${name} no longer has its part of the cluster.`,
      cause: 'It was reinstalled, or its files were deleted.',
      remedy: `Choose ${name} in “Replace a host”, with the same machine as its successor. Or let it leave with this change.`,
    });
  });
  if (first !== undefined) return [first, ...others];
  throw new MinimeError({
    kind: 'conflict',
    message: 'No host would stay that has the settings of the cluster.',
    remedy: 'Keep one of the hosts that it had before the unfinished change.',
  });
}

async function leaverOf(
  { nodeName, machineId }: Intent['leaving'][number],
  { joining, before }: Intent,
  cluster: ClusterRef,
  context: Reading,
): Promise<Leaver> {
  const hostId =
    (await hostWith(MACHINE_ID, machineId, context)) ??
    cluster.members.find((member) => member.nodeName === nodeName)?.hostId;
  const members = hostId === undefined ? [] : [{ nodeName, hostId }];
  const [installed] = (await survey({ ...cluster, members }, context)).installed;
  if (installed === undefined) return { nodeName, hostId, state: 'lost' };
  const present = await textOn(installed.node.hostId, MACHINE_ID, context);
  const isConfigured =
    installed.existing.manifest !== undefined && installed.existing.hostConfig !== undefined;
  if (joining.some((one) => one.machineId === present)) {
    if (isConfigured && installed.existing.configuredResources) throw isItself(nodeName, before);
    return { nodeName, hostId, state: 'lost' };
  }
  if (isConfigured) return { nodeName, hostId, state: 'installed', installed };
  return { nodeName, hostId, state: machineId !== undefined && machineId === present ? 'cleaned' : 'lost' };
}

const isItself = (name: string, { clusterName }: DeploymentSpec): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    host: name,
    message: `The new host is ${name} itself, or a clone with its machine ID.`,
    remedy: `Choose another machine, or reinstall this one. To repair ${name}, deploy ${clusterName} again.`,
  });

/** Notes which machine each leaver is, and whose quorum disk must be kept. */
function withFates(
  entries: Intent['leaving'],
  leaving: readonly Leaver[],
  context: Reading,
): Promise<Intent['leaving']> {
  return Promise.all(
    entries.map(async (entry) => {
      const { state, installed } = leaving.find(({ nodeName }) => nodeName === entry.nodeName) ?? {};
      if (state === 'lost') return { ...entry, keepsDisk: true as const };
      if (installed === undefined) return entry;
      return { ...entry, machineId: await textOn(installed.node.hostId, MACHINE_ID, context) };
    }),
  );
}

export const nodesIn = (hosts: readonly Installed[]): Node[] => hosts.map(({ node }) => node);
