import { randomBytes } from 'node:crypto';
import { toErrorInfo } from '../../../../src/contract/errors.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { serverOf } from '../../../../src/contract/host-api/sharedFileSystems.ts';
import type { Node } from '../context.ts';
import { testPath } from '../facts/answers.ts';
import { networkAddresses } from '../facts/hostFacts.ts';
import { probeOf } from '../facts/probe.ts';
import { bad, doubtful, good } from './findings.ts';

/** A network file system may show a new file with a delay. */
const TRIES = 6;
const TRY_EVERY_MS = 500;

/**
 * Every host writes a token and reads the tokens of all hosts. Only if all succeed is it the same folder
 * everywhere.
 */
export async function checkSharedFolder(
  folder: string,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const missing = (await Promise.all(nodes.map((node) => missingOn(node, folder, signal)))).flat();
  if (missing.length > 0) return missing;
  const run = randomBytes(8).toString('hex');
  const tokens = nodes.map((node) => ({
    node,
    path: `${folder.replace(/\/$/, '')}/.minime-probe-${run}-${node.name}`,
    content: randomBytes(16).toString('hex'),
  }));
  try {
    const written = await Promise.all(
      tokens.map(async ({ node, path, content }) => {
        try {
          await node.remote.writeFile(path, content, { mode: '0600', signal });
          return [];
        } catch (error) {
          if (signal.aborted) throw error;
          const info = toErrorInfo(error);
          return [
            bad('shared-folder-not-writable', `${node.name} cannot write to ${folder}.`, {
              host: node.name,
              subject: folder,
              cause: info.cause ?? info.message,
              remedy: `Let root of this host write there. ${noRootSquash}`,
            }),
          ];
        }
      }),
    );
    if (written.flat().length > 0) return written.flat();
    const blind = (await Promise.all(nodes.map((node) => tokensNotSeen(node, tokens, signal)))).flat();
    if (blind.length === 0) {
      const server = await servingNode(folder, nodes, signal);
      return [
        good('shared-folder', `${folder} is the same on all hosts.`, { subject: folder }),
        ...(server === undefined ? [] : [servedByMember(folder, server.name)]),
        ...(await Promise.all(tokens.map((token) => squashed(folder, token, signal)))).flat(),
      ];
    }
    return blind.map(({ reader, writer }) =>
      bad('shared-folder-differs', `${folder} on ${reader} is not the same as on ${writer}.`, {
        host: reader,
        subject: folder,
        cause: `A file that ${writer} wrote there is not seen by ${reader}.`,
        remedy: 'Mount the same storage under this path on all hosts.',
      }),
    );
  } finally {
    await removeTokens(tokens);
  }
}

const noRootSquash =
  'NFS exports have root_squash by default: on the server, add no_root_squash to the line in /etc/exports, and run exportfs -r.';

/** Root could write, but as another user. */
async function squashed(folder: string, { node, path }: Token, signal: AbortSignal): Promise<Finding[]> {
  const owner = (await probeOf(node.remote, signal).output('stat', '--format=%u', path)).trim();
  if (!/^[1-9]\d*$/.test(owner)) return [];
  return [
    doubtful(
      'shared-folder-squashed',
      `Root of ${node.name} has no rights of its own in ${folder} (root_squash).`,
      {
        host: node.name,
        subject: folder,
        cause:
          'libvirt cannot give a disk there to the user of QEMU. A VM starts only where that user owns its disks already, and restored VMs do not.',
        remedy: noRootSquash,
      },
    ),
  ];
}

/** The host that serves the folder to the others. Undefined if it comes from elsewhere. */
async function servingNode(
  folder: string,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Node | undefined> {
  const servers = await Promise.all(nodes.map((node) => serverAddresses(folder, node, signal)));
  const known = new Set(servers.flat());
  if (known.size === 0) return undefined;
  const own = await Promise.all(nodes.map((node) => networkAddresses(probeOf(node.remote, signal))));
  return nodes.find((_node, index) => own[index]?.some(({ address }) => known.has(address)) === true);
}

/** The addresses from which this host mounts the folder. Empty if it is no network file system. */
async function serverAddresses(folder: string, { remote }: Node, signal: AbortSignal): Promise<string[]> {
  const probe = probeOf(remote, signal);
  const mount = await probe.output(
    'findmnt',
    '--noheadings',
    '--output',
    'FSTYPE,SOURCE',
    '--target',
    folder,
  );
  const [fsType = '', source = ''] = mount.trim().split(/\s+/);
  const server = serverOf({ fsType, source });
  if (server === undefined) return [];
  const { stdout } = await probe.exec('getent', 'ahosts', server);
  return [server, ...stdout.split('\n').map((line) => line.split(/\s/)[0] ?? '')].filter((one) => one !== '');
}

const servedByMember = (folder: string, host: string): Finding =>
  doubtful('shared-folder-served', `${host} itself serves ${folder}.`, {
    host,
    subject: folder,
    cause: `If ${host} fails, the disks in that folder are gone for all hosts.`,
    remedy: 'Use storage that does not depend on one of these hosts.',
  });

interface Token {
  node: Node;
  path: string;
  content: string;
}

async function missingOn({ name, remote }: Node, folder: string, signal: AbortSignal): Promise<Finding[]> {
  const about = { host: name, subject: folder };
  try {
    if (await testPath(probeOf(remote, signal), '-d', folder)) return [];
  } catch (error) {
    const { kind, message, cause, remedy } = toErrorInfo(error);
    if (kind !== 'storage') throw error;
    return [bad('shared-folder-missing', message, { ...about, cause, remedy })];
  }
  return [
    bad('shared-folder-missing', `${folder} does not exist on ${name}.`, {
      ...about,
      cause: 'The shared storage is not mounted there, or under another path.',
      remedy: 'Mount it under the same path on all hosts.',
    }),
  ];
}

async function tokensNotSeen(
  node: Node,
  tokens: readonly Token[],
  signal: AbortSignal,
): Promise<{ reader: string; writer: string }[]> {
  const blind = await Promise.all(
    tokens.map(async (token) => ((await seen(node, token, signal)) ? null : token.node.name)),
  );
  return blind.filter((writer) => writer !== null).map((writer) => ({ reader: node.name, writer }));
}

async function seen(node: Node, token: Token, signal: AbortSignal): Promise<boolean> {
  for (let attempt = 0; attempt < TRIES; attempt++) {
    const content = await node.remote.readFile(token.path, { signal });
    if (content?.toString('utf8') === token.content) return true;
    await new Promise((resolve) => setTimeout(resolve, TRY_EVERY_MS));
  }
  return false;
}

/**
 * Runs even after a cancellation. Each host removes its own token. If a host is gone, any other that sees the
 * same folder removes it.
 */
async function removeTokens(tokens: readonly Token[]): Promise<void> {
  const paths = tokens.map((token) => token.path);
  await Promise.allSettled(
    tokens.map(({ node }) =>
      node.remote.run(['rm', '--force', '--', ...paths], { asRoot: true, timeoutMs: 15_000 }),
    ),
  );
}
