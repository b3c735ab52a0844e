import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { compareVersions } from '../../../../src/contract/version.ts';
import { FIND_NODE, USUAL_NODE, WITHOUT_COMPILER } from '../../../../src/provision/findNode.ts';
import { archiveFor, type NodeArchives } from '../own-node/archives.ts';
import type { Probe } from './probe.ts';

export interface SeenNode {
  state: 'good' | 'old' | 'broken' | 'unsafe';
  version: string;
  path: string;
}

/** The copies of Node.js on a host. */
export interface HostNodes {
  /** The first that can run the host program. */
  good: SeenNode | undefined;
  /** Those that were passed over before it. */
  rejected: SeenNode[];
  /** True if `vmcl` runs the good one as things are. */
  isUsed: boolean;
  /** True if the good one is Minime's own. */
  isOwn: boolean;
  /** Output of `uname -m`. */
  machine: string;
  canUnpack: boolean;
}

const LOOK = `${FIND_NODE}
${WITHOUT_COMPILER}
find_node
[ ! -L ${hostPaths.node} ] || echo linked
if command -v tar >/dev/null && command -v gzip >/dev/null; then echo unpacks; fi
machine=$(uname -m) && echo "machine $machine"
`;

const MOST_NAMED = 8;

/** Runs each Node that only root can change, until one will do. Read-only. */
export async function hostNodes(probe: Probe): Promise<HostNodes> {
  const output = await probe.output('sh', '-c', LOOK, 'minime-find-node');
  const lines = output.matchAll(/^(good|old|broken|unsafe) (\S{1,40}) (.{1,400})$/gm);
  const seen = new Map<string, SeenNode>();
  for (const [, state, version = '', path = ''] of lines)
    seen.set(path, { state: state as SeenNode['state'], version, path });
  const good = [...seen.values()].find(({ state }) => state === 'good');
  return {
    good,
    rejected: [...seen.values()].filter((one) => one !== good).slice(0, MOST_NAMED),
    isUsed: good?.path === (seen.has(hostPaths.node) ? hostPaths.node : USUAL_NODE),
    isOwn: good?.path === hostPaths.node && !/^linked$/m.test(output),
    machine: /^machine (\w{1,20})$/m.exec(output)?.[1] ?? 'unknown',
    canUnpack: /^unpacks$/m.test(output),
  };
}

/** Why none of them will do, in sentences. */
export const whyRejected = ({ rejected }: Pick<HostNodes, 'rejected'>): string =>
  rejected
    .map(({ state, version, path }) => {
      if (state === 'unsafe') return `${path} can be replaced by accounts other than root.`;
      return state === 'broken' ? `${path} does not start.` : `${path} is version ${version}.`;
    })
    .join(' ') || 'No Node.js is installed.';

/** True if the host has Minime's own Node, and the console a newer one. No console goes back to an older one. */
export function isOutdated({ good, isOwn, machine }: HostNodes, archives: NodeArchives | undefined): boolean {
  return isOwn && compareVersions(good?.version ?? '', archiveFor(machine, archives)?.version ?? '') < 0;
}
