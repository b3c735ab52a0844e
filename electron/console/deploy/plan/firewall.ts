import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Node } from '../context.ts';
import { heartbeatPorts } from '../corosync-conf/format.ts';
import type { Firewall } from '../firewall/firewall.ts';
import { type Ports, type Rule, shortest, without } from '../firewall/rules.ts';
import { DISPATCH_PORT } from './dispatch.ts';
import type { Inspection } from './inspection.ts';
import { commandStep, type Stage, type Step } from './step.ts';

type Host = Pick<Inspection, 'node' | 'firewalls' | 'migrationPorts'>;

/** Its rules are never closed: the machine may be the witness of another cluster. */
export const WITNESS_PORT = 5403;

/** ufw is started once for each rule, and a large cluster has hundreds. */
const TIMEOUT_MS = 600_000;

/** From each address of each other host: the heartbeat of that link, calls, and migration. */
function wantedRules(spec: DeploymentSpec, { node, migrationPorts }: Host, firewall: Firewall): Rule[] {
  const own = spec.hosts.find(({ nodeName }) => nodeName === node.name)?.linkAddresses ?? [];
  const peers = spec.hosts.filter(({ nodeName }) => nodeName !== node.name);
  return heartbeatPorts(spec.transport, own.length).flatMap((heartbeat, link) => {
    const all: Ports[] = [
      { protocol: 'udp', first: Math.min(...heartbeat), last: Math.max(...heartbeat) },
      { protocol: 'tcp', first: DISPATCH_PORT, last: DISPATCH_PORT },
      migrationPorts,
    ];
    return peers
      .flatMap(({ linkAddresses }) => linkAddresses[link] ?? [])
      .flatMap((source) => all.map((ports) => ({ ...ports, source: shortest(source) })))
      .flatMap((opening) => firewall.rulesFor(opening, shortest(own[link] ?? '')));
  });
}

/** True if the plan has yet to open ports of this host. Until then, a probe of them proves nothing. */
export const hasPortsToOpen = (spec: DeploymentSpec, host: Host): boolean =>
  host.firewalls.some((one) => one.isActive && without(wantedRules(spec, host, one), one.rules).length > 0);

/** Opens before anything is formatted or started, and closes only when the engine has forgotten a former host. */
export function firewallSteps(spec: DeploymentSpec, host: Host): Step[] {
  return host.firewalls.flatMap((firewall) => {
    const wanted = wantedRules(spec, host, firewall);
    return [
      ...openingSteps(host.node, firewall, wanted),
      ...closingSteps(host.node, 'program', firewall, wanted),
    ];
  });
}

export function openingSteps(node: Node, firewall: Firewall, wanted: readonly Rule[]): Step[] {
  const rules = without(
    wanted,
    firewall.rules.filter(({ isOurs }) => !isOurs),
  );
  if (!firewall.isActive || rules.length === 0) return [];
  const title = `Open the ports of the cluster to its other hosts, in ${firewall.title}`;
  return [
    commandStep(node, 'keys', `firewall/${firewall.id}`, title, {
      argv: ['sh', '-ec', firewall.commands('add', rules).join('\n')],
      done: async (probe) => without(rules, await firewall.read(probe)).length === 0,
      interruptible: false,
      timeoutMs: TIMEOUT_MS,
    }),
  ];
}

/** Removes Minime's own rules, except those that are `kept`. */
export function closingSteps(
  node: Node,
  stage: Stage,
  firewall: Firewall,
  kept: readonly Rule[] = [],
): Step[] {
  const stale = (rules: readonly Rule[]): Rule[] =>
    without(rules, kept).filter(({ isOurs, first }) => isOurs && first !== WITNESS_PORT);
  const rules = stale(firewall.rules);
  if (rules.length === 0) return [];
  const title = `Close the ports that Minime opened and no longer needs, in ${firewall.title}`;
  return [
    commandStep(node, stage, `firewall/${firewall.id}`, title, {
      argv: ['sh', '-ec', firewall.commands('remove', rules).join('\n')],
      done: async (probe) => stale(await firewall.read(probe)).length === 0,
      interruptible: false,
      timeoutMs: TIMEOUT_MS,
    }),
  ];
}
