import type { Finding } from '../../../../../src/contract/finding.ts';
import { hostPaths } from '../../../../../src/contract/hostPaths.ts';
import { OLDEST_NODE } from '../../../../../src/provision/findNode.ts';
import { whyRejected } from '../../facts/hostNodes.ts';
import { archiveFor, archOf, type NodeArchive, type NodeArchives } from '../../own-node/archives.ts';
import type { NodePlan } from './nodePlan.ts';

const byHand = `Node.js ${OLDEST_NODE} or newer in /opt/node, with root as its owner`;

/** What the admin should know before a host gets its Node.js. Nothing if it has one, or gets the usual package. */
export function nodeFindings(host: string, plan: NodePlan | undefined, archives?: NodeArchives): Finding[] {
  if (plan === undefined || plan.way === 'present' || plan.nodes.good !== undefined) return [];
  const { machine } = plan.nodes;
  const cause = `The host program needs Node.js ${OLDEST_NODE} or newer. ${whyRejected(plan.nodes)}`;
  if (plan.way === 'none') {
    const isOffered = archOf(machine) !== undefined;
    return [
      {
        id: 'node-too-old',
        severity: 'error',
        host,
        title: `${host} cannot get a Node.js that runs the host program.`,
        cause: `${cause} Minime's own ${isOffered ? 'is unpacked with tar and gzip' : `does not run on ${machine}`}.`,
        remedy: `Install ${isOffered ? 'tar and gzip, or ' : ''}${byHand}.`,
      },
    ];
  }
  if (plan.way === 'own') {
    const archive = archiveFor(machine, archives);
    return [
      {
        id: 'node-own',
        severity: 'info',
        host,
        title: `${host} gets a Node.js of Minime's own, in ${hostPaths.nodeFolder}.`,
        cause: `${cause} Minime cannot install a suitable package.`,
        ...(archive === undefined ? {} : { remedy: sourceOf(archive) }),
      },
    ];
  }
  const source = plan.way === 'stream' ? `the module stream ${plan.name}:${plan.version}` : plan.version;
  if (plan.isUpgrade) {
    return [
      {
        id: 'node-upgrade',
        severity: 'warning',
        host,
        title: `Node.js on ${host} will be upgraded to ${source}, for all its programs.`,
        cause,
        remedy: `If one of them needs the old version, first install ${byHand}.`,
      },
    ];
  }
  if (plan.way === 'package') return [];
  return [
    { id: 'node-stream', severity: 'info', host, title: `${host} gets Node.js from ${source}.`, cause },
  ];
}

const sourceOf = ({ url, file }: NodeArchive): string =>
  url === undefined
    ? `The console uses your file ${file}. Delete it to get the version that Minime has pinned.`
    : `The console downloads ${url}. If it has no internet access, save that file as ${file}.`;
