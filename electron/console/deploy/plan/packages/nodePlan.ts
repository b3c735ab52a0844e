import { compareVersions } from '../../../../../src/contract/version.ts';
import { isNewEnough, USUAL_NODE } from '../../../../../src/provision/findNode.ts';
import type { Distribution } from '../../distributions/distribution.ts';
import { ask } from '../../facts/ask.ts';
import type { HostNodes } from '../../facts/hostNodes.ts';
import type { Probe } from '../../facts/probe.ts';
import { archOf } from '../../own-node/archives.ts';

/** Where a host gets the Node.js that runs the host program. Each way is taken only if those before it are closed. */
export type NodePlan = { nodes: HostNodes } & (
  | { way: 'present' }
  | { way: 'package' | 'stream'; name: string; version: string; isUpgrade: boolean }
  | { way: 'own' }
  | { way: 'none' }
);

/** What the package manager says about the packages in question. */
export interface Known {
  installed: readonly string[];
  /** The version of each that would be installed. */
  offered: ReadonlyMap<string, string>;
}

export function withoutPackages(nodes: HostNodes): NodePlan {
  if (nodes.good !== undefined) return { nodes, way: nodes.isOwn ? 'own' : 'present' };
  return { nodes, way: nodes.canUnpack && archOf(nodes.machine) !== undefined ? 'own' : 'none' };
}

export const nodePackageOf = (family: Distribution, { offered }: Known): string | undefined =>
  family.nodePackages.find((name) => isNewEnough(offered.get(name) ?? ''));

/** Read-only. `isCutOff`: an installation was interrupted, and will be finished first. */
export async function planNode(
  probe: Probe,
  family: Distribution,
  nodes: HostNodes,
  known: Known,
  isCutOff: boolean,
): Promise<NodePlan> {
  if (nodes.good !== undefined) return withoutPackages(nodes);
  const name = nodePackageOf(family, known);
  if (name !== undefined) {
    const isThere = known.installed.includes(name);
    const isUpgrade =
      isThere && nodes.rejected.some(({ path, state }) => path === USUAL_NODE && state === 'old');
    // For an upgrade, apt would remove what conflicts with it. Installing a package again does not repair it.
    const helps = isUpgrade
      ? (await ask(probe, family.dependants([name]))).length === 0
      : !isThere || isCutOff;
    if (helps) return { nodes, way: 'package', name, version: known.offered.get(name) ?? '', isUpgrade };
    if (!isUpgrade) return withoutPackages(nodes);
  }
  if (family.nodeStreams === null) return withoutPackages(nodes);
  const { list, packages } = family.nodeStreams;
  const version = (await ask(probe, list)).filter(isNewEnough).toSorted(compareVersions).at(-1);
  return version === undefined
    ? withoutPackages(nodes)
    : { nodes, way: 'stream', name: packages[0], version, isUpgrade: known.installed.includes(packages[0]) };
}
