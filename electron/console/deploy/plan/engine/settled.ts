import { findAll, type XmlElement } from '../../../../../src/util/xml.ts';
import { groupId, quorumDiskId } from '../../cib/cib.ts';
import type { Node } from '../../context.ts';
import type { Probe } from '../../facts/probe.ts';
import { liveCib } from '../inspection.ts';
import { commandStep, type Step } from '../step.ts';
import { monitor } from './engine.ts';

/** First clears failures of earlier runs, because Pacemaker does not retry what it has given up. */
export function waitForHomeStep(leader: Node, names: readonly string[]): Step {
  return commandStep(leader, 'configuration', 'settled', 'Wait until every quorum disk is mounted at home', {
    argv: ['crm_resource', '--cleanup'],
    done: async (probe) => (await notAtHome(probe, names)).length === 0,
    mayFail: true,
    wait: {
      timeoutMs: 120_000,
      pending: async (probe) => (await notAtHome(probe, names)).join('\n'),
      failedForGood: (probe) => finalFailures(probe, names),
    },
  });
}

/** The group may take 180 s to stop: 120 s for the agent, then 60 s for the quorum disk. */
const STOP_MS = 200_000;

/**
 * Must run before the resources of a host are deleted from the configuration. Pacemaker also stops deleted
 * resources, but without their settings: the agent and the quorum disk at the same time, each with a timeout
 * of 20 s. If that fails, it fences the host that they run on, with all its VMs.
 */
export function stopGroupStep(leader: Node, name: string): Step {
  const group = groupId(name);
  return commandStep(leader, 'configuration', `stop-${group}`, `Stop the resources of ${name}`, {
    argv: [
      ...['crm_resource', '--resource', group, '--meta'],
      ...['--set-parameter', 'target-role', '--parameter-value', 'Stopped'],
    ],
    undo: [
      ...['cibadmin', '--delete', '--force', '--xpath'],
      `//group[@id='${group}']/meta_attributes/nvpair[@name='target-role']`,
    ],
    done: async (probe) => (await notStopped(probe, name)).length === 0,
    wait: {
      timeoutMs: STOP_MS,
      pending: async (probe) => (await notStopped(probe, name)).join('\n'),
    },
  });
}

/** After an interrupted removal of a host, its resources would stay stopped, and its VMs unprotected. */
export function startGroupStep(leader: Node, name: string): Step {
  const group = groupId(name);
  return commandStep(leader, 'configuration', `start-${group}`, `Let the resources of ${name} run`, {
    argv: ['crm_resource', '--resource', group, '--meta', '--delete-parameter', 'target-role'],
    done: async (probe) => {
      const live = await liveCib(probe);
      if (live === null) return false;
      const [found] = findAll(live, (one) => one.tag === 'group' && one.attributes['id'] === group);
      return found === undefined || !hasRole(found);
    },
  });
}

const hasRole = (group: XmlElement): boolean =>
  group.children
    .filter(({ tag }) => tag === 'meta_attributes')
    .some(({ children }) => children.some(({ attributes }) => attributes['name'] === 'target-role'));

/** One line for each resource of this host that is still running somewhere, with Pacemaker's reason. */
async function notStopped(probe: Probe, name: string): Promise<string[]> {
  const view = await monitor(probe);
  if (view === null) return ['Pacemaker does not answer.'];
  const reasons = failuresOf(view, name).map(describe).join('; ');
  return resourcesOf(view, name)
    .filter(({ attributes }) => attributes['role'] !== 'Stopped')
    .map(({ attributes: { id } }) => `${id} does not stop${reasons === '' ? '' : ` (${reasons})`}.`);
}

/** One line for each host whose resources are not running on it, with Pacemaker's reason. */
async function notAtHome(probe: Probe, names: readonly string[]): Promise<string[]> {
  const view = await monitor(probe);
  if (view === null) return ['Pacemaker does not answer.'];
  return names.flatMap((name) => {
    if (isAtHome(view, name)) return [];
    const reasons = failuresOf(view, name).map(describe).join('; ');
    return [`${quorumDiskId(name)} is not mounted on ${name}${reasons === '' ? '' : ` (${reasons})`}.`];
  });
}

/**
 * What Pacemaker will not retry by itself, one line each. A failed start on the home host bans the resource
 * from that host; a failed stop blocks the resource. Only counts failures with a reason: an agent that gives
 * none may just have been too slow.
 */
async function finalFailures(probe: Probe, names: readonly string[]): Promise<string | undefined> {
  const view = await monitor(probe);
  if (view === null) return undefined;
  const lines = names.flatMap((name) => {
    if (isAtHome(view, name)) return [];
    const final = failuresOf(view, name).filter(
      ({ attributes: { task, node, exitreason } }) =>
        (exitreason ?? '') !== '' && (task === 'stop' || (task === 'start' && node === name)),
    );
    return final.length === 0
      ? []
      : [`${quorumDiskId(name)} is not mounted on ${name} (${final.map(describe).join('; ')}).`];
  });
  return lines.length === 0 ? undefined : lines.join('\n');
}

function resourcesOf(view: XmlElement, name: string): XmlElement[] {
  const group = findAll(view, (one) => one.tag === 'group' && one.attributes['id'] === groupId(name))[0];
  return group?.children.filter((one) => one.tag === 'resource') ?? [];
}

function isAtHome(view: XmlElement, name: string): boolean {
  const resources = resourcesOf(view, name);
  return resources.length === 2 && resources.every((one) => runsOn(one, name));
}

function failuresOf(view: XmlElement, name: string): XmlElement[] {
  return findAll(view, (one) => one.tag === 'failure').filter((one) =>
    one.attributes['op_key']?.includes(`-${name}_`),
  );
}

function describe({ attributes: { task, node, exitreason, exitstatus } }: XmlElement): string {
  return `${task ?? 'operation'} on ${node ?? '?'}: ${exitreason || (exitstatus ?? 'failed')}`;
}

function runsOn(resource: XmlElement, name: string): boolean {
  return (
    resource.attributes['role'] === 'Started' &&
    resource.attributes['failed'] !== 'true' &&
    resource.children.some((one) => one.tag === 'node' && one.attributes['name'] === name)
  );
}
