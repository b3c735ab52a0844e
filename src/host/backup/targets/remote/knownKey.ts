import type { MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import type { Runner } from '../../../ports/runner.ts';

/** Alias of a machine in the known_hosts files that this program writes. */
export const alias = 'repository';

const systemFile = '/etc/ssh/ssh_known_hosts';
/** Options of ssh for a machine whose host key is not part of its place. */
export const knownHostsFiles = {
  UserKnownHostsFile: '~/.ssh/known_hosts',
  GlobalKnownHostsFile: systemFile,
} as const;

/** A host key begins with its type (RFC 4253, 6.6). */
export function typeOf(hostKey: string): string {
  const blob = Buffer.from(hostKey, 'base64');
  return blob.toString('latin1', 4, 4 + Math.min(blob.readUInt32BE(0), 64));
}

/**
 * The host key of a machine in base64, from the files in `knownHostsFiles`. Undefined if none contains one.
 * `systemHosts`: the system-wide file.
 */
export async function findKnownKey(
  runner: Runner,
  { machine, port }: Pick<MachinePlace, 'machine' | 'port'>,
  systemHosts: string = systemFile,
): Promise<string | undefined> {
  const wanted = ['ssh-keygen', '-F', port === 22 ? machine : `[${machine}]:${port}`];
  // Without -f, it looks in the file of this user.
  for (const file of [[], ['-f', systemHosts]]) {
    const found = await runner.run([...wanted, ...file]);
    const keys = found.stdout.split('\n').filter((line) => !/^(#|@|$)/.test(line));
    const key = (keys.find((line) => line.includes(' ssh-ed25519 ')) ?? keys[0])?.split(' ')[2];
    if (key !== undefined) return key;
  }
  return undefined;
}
