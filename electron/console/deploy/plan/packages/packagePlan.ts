import type { FencingChoice } from '../../../../../src/contract/deployment/deployment.ts';
import { usesSbd } from '../../../../../src/contract/deployment/deployment.ts';
import type { Node } from '../../context.ts';
import type { Capability, Distribution, InterruptedInstall } from '../../distributions/distribution.ts';
import { toolsOf } from '../../distributions/fenceAgents.ts';
import { ask } from '../../facts/ask.ts';
import { hostNodes } from '../../facts/hostNodes.ts';
import type { Probe } from '../../facts/probe.ts';
import { isProven, type Proof, programs, proofs } from '../../facts/proofs.ts';
import { type Known, type NodePlan, nodePackageOf, planNode } from './nodePlan.ts';
import { findInterruptedInstall } from './repair.ts';

/** What must be installed on one host. */
export interface PackagePlan {
  /** All required packages, under the names of this distribution. */
  wanted: string[];
  missing: string[];
  /** Packages that the installation adds to the host: the missing ones and their dependencies. */
  added: string[];
  /** Needs that no available package meets. */
  unavailable: string[];
  /** Absent if Node.js was not asked for. Its package is only in `added`. */
  node?: NodePlan;
  /** What an interrupted run of the package manager left behind. Null if there is nothing to repair. */
  cutOff: InterruptedInstall | null;
}

/** Something that must be provided by a package. */
export interface PackageNeed {
  /** The name that admins know. */
  what: string;
  /** Packages that can provide it, best first. */
  choices: readonly string[];
  /** True if a later choice is good enough when it is already installed. */
  acceptsInstalled: boolean;
  /** Decides if none of the choices is available. */
  proof?: Proof;
}

/** Node.js is judged by running it, and has other sources than packages. */
type Need = PackageNeed | 'node';

export function needsFor(what: Capability, family: Distribution): PackageNeed[] {
  const modules = what === 'perl' ? (family.perlModules ?? []) : [];
  const all = [family.packages[what], ...modules.map((name) => [name, 'perl'])];
  return all.map((choices) => ({ what, choices, acceptsInstalled: true, proof: proofs[what] }));
}

export function needsOf(fencing: FencingChoice, family: Distribution): Need[] {
  const needed: Capability[] = [
    ...(['corosync', 'pacemaker', 'pacemaker-tools', 'ssh-server', 'resource-agents'] as const),
    ...(['filesystem-agent', 'fuser', 'xfs-tools', 'disk-images', 'perl', 'ping'] as const),
    ...(usesSbd(fencing) ? (['sbd'] as const) : []),
  ];
  const engine: Need[] = ['node', ...needed.flatMap((what) => needsFor(what, family))];
  if (fencing.method === 'sbd-watchdog' || fencing.method === 'manual') return engine;
  return [...engine, ...needsOfAgent(fencing.method === 'agent' ? fencing.agent : 'fence_sbd', family)];
}

/** A package that has the name of its program on all distributions. */
export const plainNeed = (name: string): PackageNeed => ({
  what: name,
  choices: [name],
  acceptsInstalled: true,
  proof: programs(name),
});

/** A fence agent and the programs it calls. */
export function needsOfAgent(agent: string, family: Distribution): PackageNeed[] {
  return [
    { what: agent, choices: family.fencePackages(agent), acceptsInstalled: false, proof: programs(agent) },
    ...toolsOf(agent).map(plainNeed),
  ];
}

const choose = (
  { choices, acceptsInstalled }: PackageNeed,
  { installed, offered }: Known,
): string | undefined =>
  (acceptsInstalled ? choices.find((name) => installed.includes(name)) : undefined) ??
  choices.find((name) => installed.includes(name) || offered.has(name));

/** Changes nothing but the package lists. Throws `tool-failed` if the package manager cannot answer. */
export async function planPackages(
  probe: Probe,
  node: Node,
  family: Distribution,
  all: readonly Need[],
  signal: AbortSignal,
): Promise<PackagePlan> {
  const needs = all.filter((need) => need !== 'node');
  const nodes = all.includes('node') ? await hostNodes(probe) : undefined;
  const lacksNode = nodes !== undefined && nodes.good === undefined;
  const unmetBy = (known: Known): PackageNeed[] => needs.filter((need) => choose(need, known) === undefined);
  const look = (): Promise<Known> => queryPackages(probe, family, needs, lacksNode);
  const refresh = async (): Promise<Known> => {
    await node.remote.exec(family.refresh(), { asRoot: true, signal, timeoutMs: 180_000 });
    return await look();
  };
  const suffices = (known: Known): boolean =>
    unmetBy(known).length === 0 && (!lacksNode || nodePackageOf(family, known) !== undefined);
  // Package lists may be out of date, missing or damaged.
  const known = await look().then((first) => (suffices(first) ? first : refresh()), refresh);

  const wanted = [...new Set(needs.flatMap((need) => choose(need, known) ?? []))];
  const lacking = (names: readonly string[]): string[] =>
    names.filter((name) => !known.installed.includes(name));
  const missing = lacking(wanted);
  const cutOff = await findInterruptedInstall(probe, family);
  const plan = nodes && (await planNode(probe, family, nodes, known, cutOff !== null));
  const added = [
    ...(await addedBy(
      probe,
      family,
      [...missing, ...lacking(plan?.way === 'package' ? [plan.name] : [])],
      cutOff,
    )),
    // Cannot be simulated before the stream is enabled. An upgraded Node remains the admin's, with all it needs.
    ...(plan?.way === 'stream' && !plan.isUpgrade ? lacking(family.nodeStreams?.packages ?? []) : []),
  ].toSorted();
  const unavailable = new Set<string>();
  for (const { what, proof } of unmetBy(known))
    if (proof === undefined || !(await isProven(probe, proof))) unavailable.add(what);
  return {
    wanted,
    missing,
    added,
    cutOff,
    unavailable: [...unavailable],
    ...(plan === undefined ? {} : { node: plan }),
  };
}

async function queryPackages(
  probe: Probe,
  family: Distribution,
  needs: readonly PackageNeed[],
  lacksNode: boolean,
): Promise<Known> {
  const ofNode = lacksNode ? [...family.nodePackages, ...(family.nodeStreams?.packages ?? [])] : [];
  const names = [...new Set([...needs.flatMap(({ choices }) => choices), ...ofNode])];
  const installed = await ask(probe, family.installed(names));
  const isMet = ({ choices, acceptsInstalled }: PackageNeed): boolean =>
    (acceptsInstalled ? choices : choices.slice(0, 1)).some((name) => installed.includes(name));
  // A host that has everything can be updated while its repositories are down.
  const hasAll = !lacksNode && needs.every(isMet);
  return { installed, offered: hasAll ? new Map() : await ask(probe, family.offered(names)) };
}

async function addedBy(
  probe: Probe,
  family: Distribution,
  missing: string[],
  cutOff: InterruptedInstall | null,
): Promise<string[]> {
  if (missing.length === 0) return [];
  // The simulation may fail until the package manager is repaired. The manifest already lists what an
  // interrupted deployment added.
  const simulation = {
    ...family.simulate(missing),
    ...(cutOff === null ? {} : { otherwise: () => missing }),
  };
  return await ask(probe, simulation, `Packages cannot be installed on ${probe.label}.`);
}
