import type { ClusterChange, NewHost } from '../../../../src/contract/deployment/change.ts';
import type { DeploymentSpec, FencingChoice } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { listed } from '../../../../src/contract/listed.ts';
import { isSecretParameter } from '../plan/secretParameters.ts';
import { withoutHost } from './members.ts';

/* What a cluster is to become by a change. Pure. */

/** Throws `invalid-input` if no cluster would be left, or if the new host does not fit. */
export function targetOf(before: DeploymentSpec, change: ClusterChange): DeploymentSpec {
  const { remove = [], add } = change;
  const chosen = { ...before, fencing: withKeptSecrets(change.fencing ?? before.fencing, before.fencing) };
  const reduced = remove.reduce(withoutHost, chosen);
  const { witness: kept, ...spec } = add === undefined ? reduced : withHost(reduced, add, chosen);
  if (spec.hosts.length < 2 || reduced.hosts.length === 0) throw tooFew(remove, reduced);
  const witness = change.witness === undefined && spec.hosts.length === 2 ? kept : change.witness;
  const hasThreeVotes = spec.hosts.length > 2 || Boolean(witness);
  return {
    ...spec,
    fencing: change.fencing === undefined ? fencingFor(spec.fencing, hasThreeVotes) : spec.fencing,
    ...(witness && { witness }),
  };
}

/**
 * With a watchdog alone, SBD resets one of two hosts as soon as it does not see the other
 * (`sbd_cpg_membership_health_update` in sbd-cluster.c). So an admin stands in until there is a third vote.
 */
function fencingFor(fencing: FencingChoice, hasThreeVotes: boolean): FencingChoice {
  if (fencing.method === 'sbd-watchdog' && !hasThreeVotes) {
    const { method: _, ...insteadOf } = fencing;
    return { method: 'manual', insteadOf };
  }
  if (fencing.method === 'manual' && fencing.insteadOf !== undefined && hasThreeVotes)
    return { method: 'sbd-watchdog', ...fencing.insteadOf };
  return fencing;
}

/** The screens never get the passwords of a fence agent, so one that is left out or empty stays as it is. */
function withKeptSecrets(chosen: FencingChoice, before: FencingChoice): FencingChoice {
  if (chosen.method !== 'agent' || before.method !== 'agent' || chosen.agent !== before.agent) return chosen;
  const filled = (values: Record<string, string>, old: Record<string, string> = {}) => ({
    ...values,
    ...Object.fromEntries(Object.entries(old).filter(([name]) => isSecretParameter(name) && !values[name])),
  });
  return {
    ...chosen,
    shared: filled(chosen.shared, before.shared),
    perHost: Object.fromEntries(
      Object.entries(chosen.perHost).map(([name, values]) => [name, filled(values, before.perHost[name])]),
    ),
  };
}

/** A host that takes the name of one in `before` gets its device and fence parameters, unless it has its own. */
function withHost(spec: DeploymentSpec, newHost: NewHost, before: DeploymentSpec): DeploymentSpec {
  const { host, quorumDiskDevice, fenceParameters } = newHost;
  const { nodeName } = host;
  if (spec.hosts.some((one) => one.nodeName === nodeName && one.hostId !== host.hostId))
    throw new MinimeError({
      kind: 'invalid-input',
      host: nodeName,
      message: `The cluster has a host called ${nodeName} already.`,
      remedy: 'Give the new host another name, or use “Replace a host”.',
    });
  const after = { ...spec, hosts: [...spec.hosts.filter((one) => one.nodeName !== nodeName), host] };
  if (spec.quorumDisks.kind === 'device' && before.quorumDisks.kind === 'device') {
    const device = quorumDiskDevice ?? before.quorumDisks.devices[nodeName];
    if (device === undefined)
      throw new MinimeError({
        kind: 'invalid-input',
        host: nodeName,
        message: `No quorum disk is chosen for ${nodeName}.`,
        remedy: 'Choose a device that all hosts see.',
      });
    after.quorumDisks = { kind: 'device', devices: { ...spec.quorumDisks.devices, [nodeName]: device } };
  }
  if (spec.fencing.method === 'agent' && before.fencing.method === 'agent') {
    const parameters = fenceParameters ?? before.fencing.perHost[nodeName] ?? {};
    after.fencing = { ...spec.fencing, perHost: { ...spec.fencing.perHost, [nodeName]: parameters } };
  }
  return after;
}

const tooFew = (removed: readonly string[], { hosts }: DeploymentSpec): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `Without ${listed(removed)}, ${hosts.length === 0 ? 'no' : 'only one'} host would be left.`,
    cause: 'A cluster has at least two hosts.',
    remedy:
      hosts.length === 0
        ? 'Replace one host at a time.'
        : 'Use “Replace a host”. A dead host can stay listed until its successor is there; if high availability is paused, run "vmcl ha resume" meanwhile, which says how to go on alone. If all hosts work and you want only one, use “Shrink to one host”.',
  });
