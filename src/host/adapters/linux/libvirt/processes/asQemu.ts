import { qemuOwner } from '../state-files/stateFiles.ts';

/** The command, run by the user that QEMU runs as, with its other groups, as libvirt starts it. */
export async function asQemu(argv: readonly string[]): Promise<string[]> {
  const { uid, gid } = await qemuOwner();
  return ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups', ...argv];
}
