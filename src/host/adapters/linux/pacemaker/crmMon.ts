import type { Member, QuorumDiskPlacement } from '../../../../contract/cluster/clusterState.ts';
import type { VirtualIp } from '../../../../contract/cluster/virtualIp.ts';
import { attribute, child, children, parseXml, type XmlElement } from '../../../../util/xml.ts';
import type { ResourceFailure } from '../../../ports/clusterEngine.ts';
import { backupDiskAgent, nameOfBackupDisk } from './resources/backupDisks.ts';
import { nameOfVirtualIp, virtualIpAgent } from './resources/virtualIps.ts';

type Placement = Pick<VirtualIp, 'on' | 'state' | 'failure'>;
type PacemakerNode = NonNullable<Member['pacemaker']>;

export interface PacemakerState {
  nodes: Map<string, PacemakerNode>;
  fencingEnabled: boolean;
  /** Set if this Pacemaker reads `newFencingNames`. */
  hasNewNames?: true;
  inMaintenance: boolean;
  /** Seconds. Absent if not reported. */
  stonithTimeoutS?: number;
  fenceAgents: string[];
  quorumDisks: QuorumDiskPlacement[];
  /** By name. */
  virtualIps: Map<string, Placement>;
  backupDisks: Map<string, Placement>;
  failures: ResourceFailure[];
}

/** Deployment gives quorum-disk resources ids of this prefix and the home host. */
const diskPrefix = 'quorum-disk-';

/** Parses `crm_mon --one-shot --output-as=xml`. */
export function parseCrmMon(xml: string): PacemakerState {
  const result = parseXml(xml, 'pacemaker-result');
  const resources = child(result, 'resources');
  const primitives = [
    ...children(resources, 'resource'),
    ...children(resources, 'group').flatMap((group) => children(group, 'resource')),
    ...children(resources, 'clone').flatMap((clone) => children(clone, 'resource')),
  ];
  const failures = failuresOf(result);
  const options = child(child(result, 'summary'), 'cluster_options');
  const hasNewNames = attribute(options, 'fencing-enabled') !== '';
  const prefix = hasNewNames ? 'fencing' : 'stonith';
  const stonithTimeoutMs = attribute(options, `${prefix}-timeout-ms`);
  const agents = primitives
    .map((resource) => /^stonith:(.+)$/.exec(attribute(resource, 'resource_agent'))?.[1])
    .filter((agent) => agent !== undefined);
  /** Placement of the resources of this agent, by the name in their id. */
  const placed = (agent: string, nameOf: (id: string) => string | undefined): Map<string, Placement> =>
    new Map(
      primitives
        .filter((resource) => attribute(resource, 'resource_agent') === agent)
        .flatMap((resource) => {
          const name = nameOf(attribute(resource, 'id'));
          return name === undefined ? [] : [[name, placementOf(resource, failures)] as const];
        }),
    );
  return {
    nodes: new Map(
      children(child(result, 'nodes'), 'node').map((node) => [attribute(node, 'name'), stateOf(node)]),
    ),
    fencingEnabled: attribute(options, `${prefix}-enabled`) === 'true',
    ...(hasNewNames ? { hasNewNames } : {}),
    inMaintenance: attribute(options, 'maintenance-mode') === 'true',
    ...(/^\d+$/.test(stonithTimeoutMs) ? { stonithTimeoutS: Number(stonithTimeoutMs) / 1000 } : {}),
    fenceAgents: [...new Set(agents)],
    quorumDisks: primitives
      .filter((resource) => attribute(resource, 'resource_agent') === 'ocf:minime:quorum-disk')
      .filter((resource) => attribute(resource, 'id').startsWith(diskPrefix))
      .map((resource) => quorumDiskOf(resource, failures)),
    virtualIps: placed(virtualIpAgent, nameOfVirtualIp),
    backupDisks: placed(backupDiskAgent, nameOfBackupDisk),
    failures,
  };
}

const is = (node: XmlElement, name: string): boolean => attribute(node, name) === 'true';

function stateOf(node: XmlElement): PacemakerNode {
  return { state: nameOfState(node), dc: is(node, 'is_dc') };
}

/** The worst state wins: a node can be unclean and online at once. */
function nameOfState(node: XmlElement): PacemakerNode['state'] {
  if (is(node, 'unclean')) return 'unclean';
  if (is(node, 'pending')) return 'pending';
  if (!is(node, 'online')) return 'offline';
  if (is(node, 'standby') || is(node, 'standby_onfail')) return 'standby';
  return is(node, 'maintenance') ? 'maintenance' : 'online';
}

function quorumDiskOf(resource: XmlElement, failures: readonly ResourceFailure[]): QuorumDiskPlacement {
  const { on, state, failure } = placementOf(resource, failures);
  return {
    home: attribute(resource, 'id').slice(diskPrefix.length),
    mountedOn: on,
    state: state === 'started' ? 'mounted' : state,
    failure,
  };
}

function placementOf(resource: XmlElement, failures: readonly ResourceFailure[]): Placement {
  const id = attribute(resource, 'id');
  const node = attribute(child(resource, 'node'), 'name');
  const role = attribute(resource, 'role');
  const failed = is(resource, 'failed');
  const started = role === 'Started' && node !== '' && !failed;
  const reason = failures.find((failure) => failure.resource === id);
  const state = started ? 'started' : failed || reason !== undefined ? 'failed' : stateOfRole(role);
  return {
    on: started ? node : null,
    state,
    ...(started || reason === undefined ? {} : { failure: `${reason.node}: ${reason.reason}` }),
  };
}

const stateOfRole = (role: string): 'stopped' | 'unknown' => (role === 'Stopped' ? 'stopped' : 'unknown');

/** Bytes that Pacemaker keeps of the reason that a resource agent gives. */
const keptReason = 128;

/** Replaces a last word that may be incomplete. */
const unlessCut = (reason: string): string =>
  Buffer.byteLength(reason) < keptReason ? reason : reason.replace(/\s\S*$/, ' …');

/** `op_key` is RESOURCE_OPERATION_INTERVAL. */
function failuresOf(result: XmlElement): ResourceFailure[] {
  return children(child(result, 'failures'), 'failure').map((failure) => {
    const [, resource = '', operation = ''] = /^(.*)_([a-z-]+)_\d+$/.exec(attribute(failure, 'op_key')) ?? [];
    const at = Date.parse(attribute(failure, 'last-rc-change'));
    return {
      ...(Number.isNaN(at) ? {} : { at }),
      resource,
      operation: attribute(failure, 'task') || operation,
      node: attribute(failure, 'node'),
      reason:
        unlessCut(attribute(failure, 'exitreason')) || attribute(failure, 'exitstatus') || 'no reason given',
    };
  });
}
