import { posix } from 'node:path';
import { MinimeError } from '../../../src/contract/errors.ts';
import { folderSchema } from '../../../src/contract/folder.ts';
import { limits } from '../../../src/contract/limits.ts';
import { workstationSchema } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';

/** The most that `workstationSchema` accepts. */
const mostFolders = 20;
/** Keeps the command that checks them short. */
const mostCandidates = 60;

// $1: bytes of each list. Prints the missing programs, the host's name, the usual folder, and both lists.
// The lists only serve as a proposal, so one that fails, hangs or is too long is no error.
const lookScript = `for tool in vmrun python3; do command -v $tool >/dev/null || printf '%s ' $tool; done; echo
uname -n
printf '%s\\n' "$HOME/vmware"
timeout 20 vmrun -T ws list 2>/dev/null | head -c "$1"; echo
head -c "$1" "$HOME/.vmware/inventory.vmls" 2>/dev/null || :`;

const existingScript = 'for folder; do [ ! -d "$folder" ] || printf \'%s\\n\' "$folder"; done';

/** VMware writes a byte of a value as `|22`. */
const unescaped = (value: string): string =>
  value.replace(/(?:\|[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('|', ''), 'hex').toString());

/** The parents of the VMs' own folders, from lines of `vmrun list` and of inventory.vmls. Skips any other line. */
export function parentFolders(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const listed = /^vmlist\d+\.config\s*=\s*"([^"]*)"/i.exec(line)?.[1];
    const vmx = listed === undefined ? line : unescaped(listed);
    if (!/\.vmx$/i.test(vmx) || /\p{Cc}/u.test(vmx)) return [];
    const { data: folder } = folderSchema.safeParse(posix.dirname(posix.dirname(vmx)));
    return folder === undefined || folder === '/' ? [] : [folder];
  });
}

/**
 * The name of a machine with Workstation, and the folders in which the account seems to keep its VMs. Changes nothing.
 * Rejects if Minime cannot work there.
 */
export async function lookAtWorkstation(
  remote: RemoteHost,
  user: string,
): Promise<{ name: string; folders: string[] }> {
  const host = remote.label;
  if (!workstationSchema.shape.user.safeParse(user).success) {
    throw new MinimeError({
      ...{ kind: 'invalid-input', host, message: `The Linux hosts cannot log in to ${host} as ${user}.` },
      remedy: 'Use a name of the account that has only letters, digits and . - _ @.',
    });
  }
  const most = limits.workstationList.value;
  const sh = async (script: string, args: string[]): Promise<string[]> =>
    (await remote.run(['sh', '-c', script, 'minime', ...args], { maxOutput: 3 * most })).stdout.split('\n');
  const [missing = '', name = '', usual = '', ...lists] = await sh(lookScript, [String(most)]);
  if (missing.includes('vmrun')) {
    throw new MinimeError({
      ...{ kind: 'unsupported', host, message: `${user} finds no vmrun on ${host}.` },
      cause: 'It comes with VMware Workstation for Linux.',
      remedy: `Install Workstation there, or put vmrun into the PATH that ${user} has over SSH. Then try again.`,
    });
  }
  if (missing.includes('python3')) {
    throw new MinimeError({
      ...{ kind: 'unsupported', host, message: `${user} finds no python3 on ${host}.` },
      remedy: 'Install the package python3 there, then try again.',
    });
  }
  const all = [folderSchema.safeParse(usual).data ?? [], parentFolders(lists)].flat();
  const candidates = [...new Set(all)].slice(0, mostCandidates);
  const found = await sh(existingScript, candidates);
  const existing = candidates.filter((folder) => found.includes(folder));
  // The VMs of a folder within another one would be seen twice.
  const folders = existing.filter((folder) => !existing.some((other) => folder.startsWith(`${other}/`)));
  return { name: name.slice(0, 253), folders: folders.slice(0, mostFolders) };
}
