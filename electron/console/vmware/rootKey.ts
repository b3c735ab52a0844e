import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { esxiKeysFile } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';

// For BusyBox. $1: the file, $2: the line. Both write in place: ESXi keeps only files that have its sticky bit.
const addScript = `grep -qxF -e "$2" "$1" && exit
[ -z "$(tail -c 1 "$1")" ] || echo >>"$1" || exit
printf '%s\\n' "$2" >>"$1" && echo added`;

// ESXi may have saved its settings meanwhile, and would bring the key back at its next boot.
const removeScript = `others=$(grep -vxF -e "$2" "$1")
[ $? -le 1 ] || exit
if [ -n "$others" ]; then printf '%s\\n' "$others"; fi >"$1" || exit
/sbin/auto-backup.sh >/dev/null 2>&1 || :`;

const removeMs = 180_000;

/** Authorises the key for root, then runs `work`. If that fails, removes the key again, unless it was there before. */
export async function withRootKey(
  esxi: RemoteHost,
  line: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const argv = (script: string): string[] => ['sh', '-c', script, 'minime', esxiKeysFile, line];
  const added = await esxi.exec(argv(addScript));
  if (added.code !== 0) {
    throw new MinimeError({
      kind: 'tool-failed',
      host: esxi.label,
      message: `The key of the cluster could not be added to ${esxiKeysFile}.`,
      cause: added.stderr.trim().split('\n').at(-1),
      remedy: 'Add the host as root, and check that its ramdisks are not full (vdf -h).',
    });
  }
  try {
    await work();
  } catch (thrown) {
    if (added.stdout.trim() !== 'added') throw thrown;
    await esxi.run(argv(removeScript), { timeoutMs: removeMs }).catch(() => {
      const error = toErrorInfo(thrown);
      const left = `The key is still on ${esxi.label}: delete the line that ends in ${line.split(' ').at(-1)} from ${esxiKeysFile}.`;
      throw new MinimeError({ ...error, remedy: `${error.remedy ?? ''} ${left}`.trim() });
    });
    throw thrown;
  }
}
