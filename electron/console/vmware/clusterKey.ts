import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { esxiKeysFile, workstationKeysFile } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';

/** Where a kind of host keeps its authorised keys. The scripts get the file as $1, and the line as $2. */
interface KeysFile {
  path: string;
  /** As the admin knows it. */
  shown: string;
  /** Prints `added`, unless the line was there. */
  add: string;
  remove: string;
  /** If the line cannot be added. */
  remedy: string;
}

const append = `grep -qxF -e "$2" "$1" && exit
[ -z "$(tail -c 1 "$1")" ] || echo >>"$1" || exit
printf '%s\\n' "$2" >>"$1" && echo added`;

/** For BusyBox. Writes in place: ESXi keeps only files that have its sticky bit. */
export const esxiKeys: KeysFile = {
  path: esxiKeysFile,
  shown: esxiKeysFile,
  add: append,
  // ESXi may have saved its settings meanwhile, and would bring the key back at its next boot.
  remove: `others=$(grep -vxF -e "$2" "$1")
[ $? -le 1 ] || exit
if [ -n "$others" ]; then printf '%s\\n' "$others"; fi >"$1" || exit
/sbin/auto-backup.sh >/dev/null 2>&1 || :`,
  remedy: 'Add the host as root, and check that its ramdisks are not full (vdf -h).',
};

export const workstationKeys: KeysFile = {
  path: workstationKeysFile,
  shown: `~/${workstationKeysFile}`,
  // sshd ignores keys that others could have written.
  add: `umask 077
cd && mkdir -p "\${1%/*}" && chmod 700 "\${1%/*}" && touch "$1" && chmod 600 "$1" || exit
${append}`,
  remove: `umask 077
cd && file=$(readlink -f "$1") || exit
grep -avxF -e "$2" "$file" >"$file.minime"
[ $? -le 1 ] && mv -f "$file.minime" "$file"`,
  remedy: 'Check that the account owns ~/.ssh and the files in it, and that their disk is not full.',
};

const removeMs = 180_000;

/** Authorises the key of a cluster, then runs `work`. If that fails, removes the key again, unless it was there before. */
export async function withClusterKey(
  remote: RemoteHost,
  keys: KeysFile,
  line: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const argv = (script: string): string[] => ['sh', '-c', script, 'minime', keys.path, line];
  const added = await remote.exec(argv(keys.add));
  if (added.code !== 0) {
    throw new MinimeError({
      kind: 'tool-failed',
      host: remote.label,
      message: `The key of the cluster could not be added to ${keys.shown}.`,
      cause: added.stderr.trim().split('\n').at(-1),
      remedy: keys.remedy,
    });
  }
  try {
    await work();
  } catch (thrown) {
    if (added.stdout.trim() !== 'added') throw thrown;
    await remote.run(argv(keys.remove), { timeoutMs: removeMs }).catch(() => {
      const error = toErrorInfo(thrown);
      const left = `The key is still on ${remote.label}: delete the line that ends in ${line.split(' ').at(-1)} from ${keys.shown}.`;
      throw new MinimeError({ ...error, remedy: `${error.remedy ?? ''} ${left}`.trim() });
    });
    throw thrown;
  }
}
