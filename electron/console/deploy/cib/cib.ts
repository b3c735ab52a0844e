import { askAdminAgent, witnessWaitS } from '../../../../src/contract/cluster/fencingTime.ts';
import { virtualIpIdPrefix } from '../../../../src/contract/cluster/virtualIp.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { element, findAll, type XmlElement } from '../../../../src/util/xml.ts';
import { ALERT } from '../hostFiles.ts';
import { underNewNames } from './newNames.ts';

export interface SbdTiming {
  watchdogS: number;
  msgwaitS: number;
}

export const groupId = (node: string): string => `vmcl-${node}`;
export const quorumDiskId = (node: string): string => `quorum-disk-${node}`;
const agentId = (node: string): string => `vmcl-agent-${node}`;
const homeConstraintId = (node: string): string => `vmcl-${node}-home`;
const fenceId = (node: string): string => `fence-${node}`;
const fenceConstraintId = (node: string): string => `fence-${node}-elsewhere`;
export const SBD_RESOURCE = 'fence-sbd';
const ADMIN_RESOURCE = 'fence-by-admin';

const fallbackConstraintId = (node: string): string => `vmcl-fallback-${node}`;

/** Score with which a group prefers its home host. */
const HOME_SCORE = 1000;
/**
 * Score of the first fallback host. Each further host has one less, so all groups fall back in the same
 * order, and the VMs of hosts that fail together restart on one survivor.
 */
const FALLBACK_SCORE = 500;
/**
 * What a resource adds for the host it runs on. A group has two resources, so twice that outweighs the order
 * of fallback hosts: a failover does not move when an unrelated host returns. It does not outweigh the home
 * score.
 */
const STICKINESS = 100;

/**
 * The `configuration` that deployment wants. Everything else in a live CIB is left alone, including the host
 * program's documents (a property set `minime-document-NAME` for each).
 */
export function wantedConfiguration(spec: DeploymentSpec, timing: SbdTiming): XmlElement {
  const nodes = spec.hosts.map((host) => host.nodeName);
  return element('configuration', {}, [
    element('crm_config', {}, [
      element('cluster_property_set', { id: 'cib-bootstrap-options' }, properties(spec, timing)),
    ]),
    element('nodes', {}),
    element('resources', {}, [...fenceResources(spec), ...nodes.map(group)]),
    element('constraints', {}, [
      ...nodes.map((node) =>
        element('rsc_location', {
          id: homeConstraintId(node),
          rsc: groupId(node),
          node,
          score: String(HOME_SCORE),
        }),
      ),
      ...nodes.map((node, index) =>
        element('rsc_location', {
          id: fallbackConstraintId(node),
          'rsc-pattern': `^${groupId('')}`,
          node,
          score: String(FALLBACK_SCORE - index),
        }),
      ),
      ...fenceConstraints(spec),
    ]),
    element('alerts', {}, [
      element('alert', { id: 'minime-alert', path: ALERT }, [
        element('select', {}, [element('select_nodes', {}), element('select_fencing', {})]),
      ]),
    ]),
    element('rsc_defaults', {}, [
      element('meta_attributes', { id: 'rsc_defaults-options' }, [
        nvpair('rsc_defaults-options', 'resource-stickiness', String(STICKINESS)),
      ]),
    ]),
  ]);
}

/**
 * Returns the IDs of all elements of the configuration, with repetitions. They are joined from fixed words
 * and the names of hosts, so two names can yield the same ID: `vmcl-kvm-home` is the group of `kvm-home`, and
 * also a constraint of `kvm`.
 */
export const configurationIds = (spec: DeploymentSpec): string[] =>
  // No ID depends on the times.
  findAll(wantedConfiguration(spec, { watchdogS: 0, msgwaitS: 0 }), () => true).flatMap(
    ({ attributes }) => attributes['id'] ?? [],
  );

/** Only for the very first start of a cluster. */
export const QUICK_ELECTION = nvpair('cib-bootstrap-options', 'dc-deadtime', '2s');

/**
 * Schema of Pacemaker 2.1.0. The oldest release that Minime deploys is 2.1.2, the first with delays by host.
 * Each tool that reads the CIB loads this schema and all later ones: with 3.0, `crm_mon` took twice the
 * processor time.
 */
const SCHEMA = 'pacemaker-3.7';

/** Wraps a configuration in a complete CIB, as the tools that check one expect. */
export function wholeCib(configuration: XmlElement): XmlElement {
  const attributes = { 'validate-with': SCHEMA, epoch: '0', num_updates: '0', admin_epoch: '0' };
  return element('cib', attributes, [configuration, element('status', {})]);
}

/**
 * For `crm_verify`, which runs without a cluster. In a live CIB, Pacemaker itself notes that SBD runs.
 * Without that note, a cluster without fence resources is an error, even if its hosts fence themselves.
 */
export function verifiableCib(spec: DeploymentSpec, timing: SbdTiming): XmlElement {
  const configuration = wantedConfiguration(spec, timing);
  const [settings, ...rest] = configuration.children;
  if (settings === undefined) throw new RangeError('A configuration begins with crm_config.');
  const noted = element('cluster_property_set', { id: 'verified-options' }, [
    ...(spec.fencing.method === 'sbd-watchdog' ? [nvpair('verified-options', 'have-watchdog', 'true')] : []),
    // Since 3.0.2 an old name alone causes a warning, and a warning fails the check.
    ...underNewNames(configuration).map(({ name, value }) => nvpair('verified-options', name, value)),
  ]);
  return wholeCib({
    ...configuration,
    children: [{ ...settings, children: [...settings.children, noted] }, ...rest],
  });
}

/**
 * Elements that belong to this host only and must be deleted with it. Constraints come first, since they
 * refer to resources.
 */
export function elementsOfNode(node: string): XmlElement[] {
  return [
    element('rsc_location', { id: homeConstraintId(node) }),
    element('rsc_location', { id: fallbackConstraintId(node) }),
    element('rsc_location', { id: fenceConstraintId(node) }),
    element('group', { id: groupId(node) }),
    element('primitive', { id: fenceId(node) }),
  ];
}

/** The IDs of the fence resources that deployment may have made for these hosts, with any way of fencing. */
export const fenceResourceIds = (nodes: readonly string[]): string[] => [
  SBD_RESOURCE,
  ADMIN_RESOURCE,
  ...nodes.map(fenceId),
];

/**
 * Parameters of fence resources in the live CIB that are no longer wanted. `pcmk_` parameters, which tell
 * Pacemaker how to treat a resource, belong to the admin and stay. The exception is the delay, which
 * deployment sets by the number of hosts.
 */
export function staleFenceParameters(live: XmlElement, wanted: XmlElement): XmlElement[] {
  const isFence = ({ tag, attributes }: XmlElement) =>
    tag === 'primitive' && attributes['class'] === 'stonith';
  return findAll(wanted, isFence).flatMap((resource) => {
    const kept = new Set(parametersOf(resource).map(({ attributes }) => attributes['name']));
    const sameId = ({ attributes }: XmlElement) => attributes['id'] === resource.attributes['id'];
    return findAll(live, (one) => isFence(one) && sameId(one))
      .flatMap(parametersOf)
      .filter(({ attributes: { name = '' } }) => !kept.has(name))
      .filter(({ attributes: { name = '' } }) => !name.startsWith('pcmk_') || name === 'pcmk_delay_base')
      .flatMap(({ tag, attributes: { id } }) => (id === undefined ? [] : [element(tag, { id })]));
  });
}

const parametersOf = (resource: XmlElement): XmlElement[] =>
  resource.children.filter(({ tag }) => tag === 'instance_attributes').flatMap(({ children }) => children);

/** Constraints that make the admin's virtual IPs prefer this host. */
export const virtualIpsPreferring = (live: XmlElement, node: string): XmlElement[] =>
  findAll(
    live,
    ({ tag, attributes }) =>
      tag === 'rsc_location' &&
      attributes['node'] === node &&
      attributes['id']?.startsWith(virtualIpIdPrefix) === true,
  );

/** Milliseconds that Corosync adds to its token timeout for each host beyond two (`token_coefficient`). */
const TOKEN_PER_HOST_MS = 650;

/**
 * Seconds after which a host that has lost quorum counts as reset by its watchdog. The host notices the loss
 * only when Corosync has agreed on the remaining members, which takes 1.2 times the token timeout. Until then
 * it feeds its watchdog.
 */
export function watchdogWaitS({ tokenMs, hosts, witness }: DeploymentSpec, { watchdogS }: SbdTiming): number {
  const consensusMs = 1.2 * (tokenMs + TOKEN_PER_HOST_MS * Math.max(0, hosts.length - 2));
  return Math.max(
    2 * watchdogS,
    witness === undefined ? Math.ceil(watchdogS + consensusMs / 1000) : witnessWaitS(watchdogS, consensusMs),
  );
}

/**
 * Seconds Pacemaker waits for one fencing: the time until a host counts as off, plus what a busy host needs
 * to start the agent.
 */
export function stonithTimeoutS(spec: DeploymentSpec, timing: SbdTiming): number {
  switch (spec.fencing.method) {
    case 'sbd-disk':
      return Math.max(60, 2 * timing.msgwaitS + 20);
    case 'sbd-watchdog':
      return Math.max(60, 2 * watchdogWaitS(spec, timing) + 20);
    case 'manual':
    case 'agent':
      return 60;
  }
}

function properties(spec: DeploymentSpec, timing: SbdTiming): XmlElement[] {
  const values: Record<string, string> = {
    'stonith-enabled': 'true',
    'stonith-timeout': `${stonithTimeoutS(spec, timing)}s`,
    'no-quorum-policy': 'stop',
    // After ten failed fencings, Pacemaker tries again only at this interval, by default 15 minutes.
    'cluster-recheck-interval': '60s',
    // A host that learns of its own fencing is reset. By default it would only stop Pacemaker, and its VMs would run on.
    'fence-reaction': 'panic',
    // Hosts that fail together are fenced together. Before Pacemaker 3.0 that is not the default.
    'concurrent-fencing': 'true',
    // Without a poison-pill disk, a host resets itself by its watchdog. The others treat it as off after this
    // time.
    ...(spec.fencing.method === 'sbd-watchdog'
      ? { 'stonith-watchdog-timeout': `${watchdogWaitS(spec, timing)}s` }
      : {}),
  };
  return Object.entries(values).map(([name, value]) => nvpair('cib-bootstrap-options', name, value));
}

function fenceResources(spec: DeploymentSpec): XmlElement[] {
  const { fencing } = spec;
  switch (fencing.method) {
    case 'sbd-watchdog':
      return [];
    case 'manual':
      return [stonith(ADMIN_RESOURCE, askAdminAgent, { pcmk_host_check: 'none' })];
    case 'sbd-disk':
      return [
        stonith(SBD_RESOURCE, 'fence_sbd', {
          devices: fencing.devices.join(','),
          sbd_path: hostPaths.sbdReadBack,
          // Pacemaker itself tries again. An admin who confirms that the host is off would wait for both.
          retry_on: '0',
          // Poison pills for several hosts are written at the same time.
          pcmk_action_limit: '-1',
          ...fenceDelay(spec),
        }),
      ];
    case 'agent':
      return spec.hosts.map(({ nodeName }) =>
        stonith(fenceId(nodeName), fencing.agent, {
          ...fencing.shared,
          ...fencing.perHost[nodeName],
          pcmk_host_list: nodeName,
          ...(spec.hosts.length === 2 && nodeName === spec.hosts[0]?.nodeName
            ? { pcmk_delay_base: '5s' }
            : {}),
        }),
      );
  }
}

/**
 * When two hosts lose contact, each fences the other. The first gets a head start, so that exactly one
 * survives.
 */
function fenceDelay(spec: DeploymentSpec): Record<string, string> {
  const [first, second] = spec.hosts;
  if (spec.hosts.length !== 2 || first === undefined || second === undefined) return {};
  const delays = [`${first.nodeName}:5s`, `${second.nodeName}:0s`];
  // Pacemaker 2.1.2 to 3.0.1 takes the first entry with which the target's name begins, in any case
  // (`get_action_delay_base`). So `kvm2` must stand before `kvm`, or both would wait and both be reset.
  const isSecondHidden = second.nodeName.toLowerCase().startsWith(first.nodeName.toLowerCase());
  return { pcmk_delay_base: (isSecondHidden ? delays.toReversed() : delays).join(';') };
}

/** A host must not run its own fence resource. */
function fenceConstraints(spec: DeploymentSpec): XmlElement[] {
  if (spec.fencing.method !== 'agent') return [];
  return spec.hosts.map(({ nodeName: node }) =>
    element('rsc_location', { id: fenceConstraintId(node), rsc: fenceId(node), node, score: '-INFINITY' }),
  );
}

function stonith(id: string, type: string, parameters: Record<string, string>): XmlElement {
  return element('primitive', { id, class: 'stonith', type }, [
    attributes('instance_attributes', id, parameters),
    // Otherwise a device that has failed to start stays stopped after its repair.
    attributes('meta_attributes', id, { 'failure-timeout': '120s' }),
    element('operations', {}, [operation(id, 'monitor', { interval: '60s', timeout: '60s' })]),
  ]);
}

/**
 * A host's quorum disk and agent. If they fail to stop, Pacemaker blocks them instead of fencing: the host's
 * VMs are running, and a file system that cannot be unmounted is no reason to kill them. The start timeout is
 * long because a start after an unclean death waits for the multi-mount protection (twice 11 s). The agent's
 * stop waits at most 90 s for a failover to release the disk.
 */
function group(node: string): XmlElement {
  return element('group', { id: groupId(node) }, [
    vmclPrimitive(quorumDiskId(node), 'quorum-disk', node, {
      start: '120s',
      stop: '60s',
      monitor: ['15s', '40s'],
    }),
    vmclPrimitive(agentId(node), 'vmcl', node, { start: '60s', stop: '120s', monitor: ['15s', '40s'] }),
  ]);
}

function vmclPrimitive(
  id: string,
  type: string,
  host: string,
  times: { start: string; stop: string; monitor: [interval: string, timeout: string] },
): XmlElement {
  return element('primitive', { id, class: 'ocf', provider: 'minime', type }, [
    attributes('instance_attributes', id, { host }),
    attributes('meta_attributes', id, { 'failure-timeout': '120s' }),
    element('operations', {}, [
      operation(id, 'monitor', { interval: times.monitor[0], timeout: times.monitor[1] }),
      operation(id, 'start', { interval: '0s', timeout: times.start }),
      operation(id, 'stop', { interval: '0s', timeout: times.stop, 'on-fail': 'block' }),
    ]),
  ]);
}

function attributes(tag: string, owner: string, values: Record<string, string>): XmlElement {
  const id = `${owner}-${tag}`;
  return element(
    tag,
    { id },
    Object.entries(values).map(([name, value]) => nvpair(id, name, value)),
  );
}

function operation(owner: string, name: string, attributes: Record<string, string>): XmlElement {
  return element('op', { id: `${owner}-${name}`, name, ...attributes });
}

function nvpair(owner: string, name: string, value: string): XmlElement {
  return element('nvpair', { id: `${owner}-${name}`, name, value });
}
