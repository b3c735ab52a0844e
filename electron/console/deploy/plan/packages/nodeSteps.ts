import { dirname } from 'node:path/posix';
import { MinimeError } from '../../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../../src/contract/hostPaths.ts';
import {
  FIND_NODE,
  OLDEST_NODE,
  USUAL_NODE,
  WITHOUT_COMPILER,
} from '../../../../../src/provision/findNode.ts';
import type { Node } from '../../context.ts';
import type { Distribution } from '../../distributions/distribution.ts';
import { hostNodes, isOutdated, whyRejected } from '../../facts/hostNodes.ts';
import type { Probe } from '../../facts/probe.ts';
import { archiveFor, type NodeArchives } from '../../own-node/archives.ts';
import { loadArchive } from '../../own-node/loadArchive.ts';
import { commandStep, type Step } from '../step.ts';
import type { NodePlan } from './nodePlan.ts';

const timeoutMs = 1_800_000;

/**
 * $1 target, $2 its name in the archive, $3 its version. The archive is the standard input; gzip notices if it is cut
 * off. The Node that is in use is replaced only by one that has run here and is on the disk.
 */
const UNPACK = `
${WITHOUT_COMPILER}
umask 022
trap 'rm -f -- "$1.new"' EXIT
mkdir -p -- "\${1%/*}" && rm -f -- "$1.new" && tar -xzOf - "$2" >"$1.new" && chmod 755 "$1.new" || exit
version=$("$1.new" -p process.versions.node) || exit
[ "$version" = "$3" ] || { echo "The archive contains Node.js $version, not $3." >&2; exit 1; }
sync "$1.new" && mv -f -- "$1.new" "$1"
`;

/** The search is done once, here, so that it costs nothing when `vmcl` starts. */
const USE = `${FIND_NODE}
${WITHOUT_COMPILER}
umask 022
find_node >/dev/null || exit
case $node in
  ${hostPaths.node}) ;;
  ${USUAL_NODE}) rm -f ${hostPaths.node} ;;
  *) mkdir -p ${dirname(hostPaths.node)} && ln -sfn -- "$node" ${hostPaths.node} ;;
esac
`;

export const hasNode = async (probe: Probe): Promise<boolean> => (await hostNodes(probe)).good !== undefined;

/** Gets the host its Node.js and runs it. Comes before all other packages, files and units. */
export function nodeSteps(
  node: Node,
  plan: NodePlan,
  distribution: Distribution | null,
  archives: NodeArchives | undefined,
): Step[] {
  const { good } = plan.nodes;
  const which = plan.way === 'present' && good !== undefined ? good.path : 'Node.js';
  return [
    ...(distribution === null ? [] : fromPackage(node, plan, distribution)),
    ...fromArchive(node, plan, archives),
    commandStep(node, 'packages', 'node', `Check that ${which} runs, and use it`, {
      argv: ['sh', '-c', USE, 'minime-use-node'],
      guard: mustHaveNode,
      done: async (probe) => (await hostNodes(probe)).isUsed,
    }),
  ];
}

async function mustHaveNode(probe: Probe): Promise<void> {
  const nodes = await hostNodes(probe);
  if (nodes.good !== undefined) return;
  throw new MinimeError({
    kind: 'unsupported',
    message: `No Node.js on ${probe.label} can run the host program, which needs ${OLDEST_NODE} or newer.`,
    cause: whyRejected(nodes),
    remedy: 'Repair it, or deploy again: Minime then looks for another.',
  });
}

function fromPackage(node: Node, plan: NodePlan, distribution: Distribution): Step[] {
  if (plan.way !== 'package' && plan.way !== 'stream') return [];
  const { name, version } = plan;
  const { reason, nodeStreams } = distribution;
  const step = (slug: string, title: string, argv: readonly string[], interruptible = false): Step =>
    commandStep(node, 'packages', slug, title, {
      argv,
      reason,
      done: hasNode,
      verify: false,
      interruptible,
      timeoutMs,
    });
  return [
    ...(plan.way === 'stream' && nodeStreams !== null
      ? [step('node-stream', `Switch to the module stream ${name}:${version}`, nodeStreams.switchTo(version))]
      : []),
    step('node-download', `Download ${name}`, distribution.download([name]), true),
    step(
      'node-install',
      `${plan.isUpgrade ? 'Upgrade' : 'Install'} ${name}`,
      (plan.isUpgrade ? distribution.upgrade : distribution.install)([name]),
    ),
  ];
}

function fromArchive(node: Node, plan: NodePlan, archives: NodeArchives | undefined): Step[] {
  const archive = archiveFor(plan.nodes.machine, archives);
  if (plan.way !== 'own' || archive === undefined) return [];
  return [
    commandStep(node, 'packages', 'node-own', `Install Node.js ${archive.version} for Minime only`, {
      argv: [
        'sh',
        '-c',
        UNPACK,
        'minime-own-node',
        hostPaths.node,
        `${archive.name}/bin/node`,
        archive.version,
      ],
      async input(signal, onProgress) {
        const bytes = await loadArchive(archive, signal, onProgress);
        onProgress(`Copying to ${node.name}`);
        return bytes;
      },
      reason: (output) => output.trim().split('\n')[0] || undefined,
      async done(probe) {
        const nodes = await hostNodes(probe);
        return nodes.isOwn && !isOutdated(nodes, archives);
      },
      timeoutMs,
    }),
  ];
}
