import type { FencingChoice } from '../../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../../src/contract/errors.ts';
import type { Node } from '../../context.ts';
import type { Distribution, InterruptedInstall, PackageState } from '../../distributions/distribution.ts';
import { toolsOf } from '../../distributions/fenceAgents.ts';
import type { Probe } from '../../facts/probe.ts';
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
  nodeCandidate?: string;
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
}

export function needsOf(fencing: FencingChoice, family: Distribution): PackageNeed[] {
  const engine = [
    ...(['corosync', 'pacemaker', 'pacemaker-tools', 'node', 'ssh-server'] as const),
    ...(['resource-agents', 'fuser', 'xfs-tools', 'disk-images', 'perl', 'ping'] as const),
    ...(fencing.method === 'agent' ? [] : (['sbd'] as const)),
  ].map((what) => ({ what, choices: family.packages[what], acceptsInstalled: true }));
  if (fencing.method === 'sbd-watchdog') return engine;
  return [...engine, ...needsOfAgent(fencing.method === 'agent' ? fencing.agent : 'fence_sbd', family)];
}

/** A fence agent and the programs it calls. */
export function needsOfAgent(agent: string, family: Distribution): PackageNeed[] {
  return [
    { what: agent, choices: family.fencePackages(agent), acceptsInstalled: false },
    ...toolsOf(agent).map((tool) => ({ what: tool, choices: [tool], acceptsInstalled: true })),
  ];
}

export async function planPackages(
  probe: Probe,
  node: Node,
  family: Distribution,
  needs: readonly PackageNeed[],
  signal: AbortSignal,
): Promise<PackagePlan> {
  let states = await queryPackages(probe, family, needs);
  const isInstalled = (name: string) => states.get(name)?.installed === true;
  const isThere = (name: string) => isInstalled(name) || states.get(name)?.candidate !== undefined;
  const choose = ({ choices, acceptsInstalled }: PackageNeed) =>
    (acceptsInstalled ? choices.find(isInstalled) : undefined) ?? choices.find(isThere);
  if (needs.some((need) => choose(need) === undefined)) {
    // Package lists may be out of date or missing. Fetching them changes nothing else.
    await node.remote.exec(family.refresh(), { asRoot: true, signal, timeoutMs: 180_000 });
    states = await queryPackages(probe, family, needs);
  }
  const wanted = needs.flatMap((need) => choose(need) ?? []);
  const missing = wanted.filter((name) => !isInstalled(name));
  const nodePackage = wanted.find((name) => family.packages.node.includes(name));
  const nodeCandidate = nodePackage === undefined ? undefined : states.get(nodePackage)?.candidate;
  const cutOff = await findInterruptedInstall(probe, family);
  return {
    wanted,
    missing,
    added: await addedBy(probe, family, missing, cutOff),
    cutOff,
    unavailable: needs.filter((need) => choose(need) === undefined).map(({ what }) => what),
    ...(nodeCandidate === undefined ? {} : { nodeCandidate }),
  };
}

async function queryPackages(
  probe: Probe,
  family: Distribution,
  needs: readonly PackageNeed[],
): Promise<Map<string, PackageState>> {
  const query = family.query(needs.flatMap(({ choices }) => choices));
  return query.parse((await probe.exec(...query.argv)).stdout);
}

async function addedBy(
  probe: Probe,
  family: Distribution,
  missing: readonly string[],
  cutOff: InterruptedInstall | null,
): Promise<string[]> {
  if (missing.length === 0 || family.simulate === null) return [...missing];
  const simulation = family.simulate(missing);
  const answer = await probe.exec(...simulation.argv);
  // The simulation may fail until the package manager is repaired. The manifest already lists what an
  // interrupted deployment added.
  if (answer.code !== 0 && cutOff !== null) return [...missing];
  if (answer.code !== 0) {
    throw new MinimeError({
      kind: 'tool-failed',
      host: probe.label,
      message: `Packages cannot be installed on ${probe.label}.`,
      cause: lastLine(answer.stderr) || lastLine(answer.stdout),
      remedy: 'Repair the package manager of this host, then try again.',
      details: answer.stdout + answer.stderr,
    });
  }
  return simulation.parse(answer.stdout).toSorted();
}

function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}
