import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { type DispatchKey, dispatchFacts, publicKey } from '../facts/dispatchFacts.ts';
import { probeOf } from '../facts/probe.ts';
import type { Design } from './design.ts';
import type { Inspection } from './inspection.ts';
import { keyPairsOf } from './keyPairs.ts';
import { commandStep, type PlannedFile, type Step } from './step.ts';

/** Port on which hosts query each other. Minime runs its own sshd there, separate from the distribution's. */
export const DISPATCH_PORT = 7790;
const AUTHORIZED_KEYS = `${hostPaths.dispatch}/authorized_keys`;
export const SSHD_CONFIG = `${hostPaths.dispatch}/sshd_config`;
const KNOWN_HOSTS = `${hostPaths.dispatch}/known_hosts`;
/** The files that `dispatchFiles` creates. */
export const dispatchPaths = [SSHD_CONFIG, AUTHORIZED_KEYS, KNOWN_HOSTS] as const;

/**
 * Each host creates its own keys once; later plans reuse them. They are created under a temporary name, so
 * that a crash never leaves half a key pair under the real one.
 */
const MAKE_KEY = `set -e
umask 077
rm -f "$1.new" "$1.new.pub"
ssh-keygen -q -t "$3" -N "" -C "$2" -f "$1.new"
mv "$1.new.pub" "$1.pub"
mv "$1.new" "$1"`;

export function keySteps(own: Inspection, hosts: readonly Inspection[]): Step[] {
  const { node } = own;
  const make = (key: DispatchKey, use: string) =>
    keyPairsOf(hosts, own).map(({ type, paths }) => {
      const [slug, what] = type === 'ecdsa' ? [`${key}-ecdsa`, 'ECDSA key'] : [key, 'key'];
      return commandStep(node, 'keys', slug, `Make the ${what} that ${use}`, {
        argv: ['sh', '-c', MAKE_KEY, 'sh', paths[key], `minime-${node.name}`, type],
        done: async (probe) => (await publicKey(probe, paths[key])) !== null,
      });
    });
  return [
    commandStep(node, 'keys', 'folder', 'Make the folder of the keys', {
      argv: ['install', '--directory', '--mode=0700', hostPaths.dispatch],
      done: async (probe) => {
        const answer = await probe.exec('stat', '--format=%a %U %F', hostPaths.dispatch);
        return answer.stdout.trim() === '700 root directory';
      },
    }),
    ...make('client', `${node.name} asks other hosts with`),
    ...make('host', `other hosts know ${node.name} by`),
  ];
}

/** True once every host has its keys. Only then is the content of all files known. */
export function hasAllKeys(plan: Pick<Design, 'hosts'>): boolean {
  return plan.hosts
    .flatMap((host) => keyPairsOf(plan.hosts, host))
    .every(({ keys }) => keys.client !== null && keys.host !== null);
}

/** The same design, with the keys that the hosts have created since. */
export async function withMadeKeys(plan: Design, signal: AbortSignal): Promise<Design> {
  const hosts = await Promise.all(
    plan.hosts.map(async (host) => ({
      ...host,
      dispatch: await dispatchFacts(probeOf(host.node.remote, signal)),
    })),
  );
  return { ...plan, hosts };
}

/** In the format of `host.json`. */
export function dispatchOf(spec: DeploymentSpec): { port: number; hosts: Record<string, string[]> } {
  return {
    port: DISPATCH_PORT,
    hosts: Object.fromEntries(spec.hosts.map((host) => [host.nodeName, host.linkAddresses])),
  };
}

/** Which hosts may log in to this one, which host keys it trusts, and the configuration of its sshd. */
export function dispatchFiles(plan: Design, own: Inspection): PlannedFile[] {
  const all = plan.hosts.flatMap((host) =>
    keyPairsOf(plan.hosts, host)
      .filter(({ type }) => type === 'ecdsa' || own.dispatch.isFips !== true)
      .map(({ keys }) => ({ node: host.node, keys })),
  );
  const peers = all.filter(({ node }) => node !== own.node);
  const hostKeys = keyPairsOf(plan.hosts, own).map(({ paths }) => paths.host);
  return [
    {
      title: 'Write how other hosts may ask this one',
      path: SSHD_CONFIG,
      mode: '0600',
      ...whole(sshdConfig(hostKeys, own.dispatch.rootLocked)),
    },
    {
      title: 'Write which hosts may ask this one',
      path: AUTHORIZED_KEYS,
      mode: '0600',
      ...completed(
        peers.map((peer) => peer.keys.client),
        peers.map(({ node: { name } }) => ({
          name,
          line: (key) =>
            `restrict,command="${hostPaths.command} dispatch --peer ${name}",from="${addressesOf(plan.spec, name).join(',')}" ${key} minime-${name}`,
        })),
      ),
    },
    {
      title: 'Write the keys that other hosts are known by',
      path: KNOWN_HOSTS,
      mode: '0600',
      ...completed(
        all.map(({ keys }) => keys.host),
        all.map(({ node: { name } }) => ({ name, line: (key) => `${name} ${key}` })),
      ),
    },
  ];
}

/** Files that hosts create themselves. The manifest knows only their names and modes. */
export const hostMadeFiles = (plan: Design, own: Inspection): { path: string; mode: string }[] =>
  keyPairsOf(plan.hosts, own)
    .flatMap(({ paths }) => Object.values(paths))
    .flatMap((path) => [path, `${path}.pub`])
    .map((path) => ({ path, mode: '0600' }));

type Content = Pick<PlannedFile, 'bytes' | 'shown'>;

const whole = (text: string): Content => ({ bytes: Buffer.from(text), shown: text });

/**
 * While a key is missing, the review shows where it will come from. The file is written once the key exists.
 */
function completed(
  keys: readonly (string | null)[],
  entries: readonly { name: string; line: (key: string) => string }[],
): Content {
  const shown = entries
    .map(({ name, line }, index) =>
      line(keys[index] ?? `(the public key that ${name} makes in this deployment)`),
    )
    .map((line) => `${line}\n`)
    .join('');
  return keys.includes(null) ? { bytes: null, shown } : whole(shown);
}

function addressesOf(spec: DeploymentSpec, nodeName: string): readonly string[] {
  return spec.hosts.find((host) => host.nodeName === nodeName)?.linkAddresses ?? [];
}

/**
 * Listens on every address. `ListenAddress` would miss an address that comes up after sshd has started.
 * `from` in authorized_keys limits access to the heartbeat networks. The command is also set there, since it
 * names the host that the key belongs to: a `ForceCommand` here would override it. `forced-commands-only`
 * refuses a key without a command.
 */
function sshdConfig(hostKeys: readonly string[], rootLocked: boolean): string {
  const lines = [
    '# Written by Minime: how the other hosts of the cluster ask this one. Not the sshd that you log in to.',
    `Port ${DISPATCH_PORT}`,
    ...hostKeys.map((path) => `HostKey ${path}`),
    'PidFile none',
    `AuthorizedKeysFile ${AUTHORIZED_KEYS}`,
    'StrictModes yes',
    'AllowUsers root',
    'PermitRootLogin forced-commands-only',
    'AuthenticationMethods publickey',
    'PubkeyAuthentication yes',
    'PasswordAuthentication no',
    'KbdInteractiveAuthentication no',
    'HostbasedAuthentication no',
    ...(rootLocked
      ? [
          '# The password of root is locked: without PAM sshd would refuse every key of root as well.',
          'UsePAM yes',
        ]
      : ['UsePAM no']),
    'DisableForwarding yes',
    'AllowTcpForwarding no',
    'AllowStreamLocalForwarding no',
    'AllowAgentForwarding no',
    'X11Forwarding no',
    'PermitTunnel no',
    'PermitTTY no',
    'PermitUserRC no',
    'PermitUserEnvironment no',
    'UseDNS no',
    'PrintMotd no',
    'PrintLastLog no',
    'LoginGraceTime 10',
    'MaxAuthTries 2',
    'MaxStartups 64:30:128',
    'ClientAliveInterval 5',
    'ClientAliveCountMax 3',
  ];
  return `${lines.join('\n')}\n`;
}
