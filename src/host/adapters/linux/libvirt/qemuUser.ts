import { open } from 'node:fs/promises';
import { child, children, parseXml, text } from '../../../../util/xml.ts';
import type { Runner } from '../../../ports/runner.ts';
import { withoutLinks } from '../../../util/unfollowing.ts';
import { type Owner, qemuOwner } from './state-files/stateFiles.ts';
import { numberOf } from './state-files/swtpmOwner.ts';

/** The user that QEMU runs as for this VM: the one in its `<seclabel model='dac'>`, otherwise libvirt's default. */
export async function userOf(runner: Runner, xml: string): Promise<Owner> {
  const seclabel = children(parseXml(xml, 'domain'), 'seclabel').find(
    ({ attributes }) => attributes.model === 'dac' && attributes.type === 'static',
  );
  const [user, group] = text(child(seclabel, 'label')).split(':');
  const usual = await qemuOwner();
  if (user === undefined || group === undefined) return usual;
  return {
    uid: (await numberOf(runner, 'passwd', user.trim())) ?? usual.uid,
    gid: (await numberOf(runner, 'group', group.trim())) ?? usual.gid,
  };
}

/**
 * libvirt would do that when the VM starts, but only with its setting `dynamic_ownership`. Some storage lets no one
 * change owners, and may work all the same: `mustReach` finds that out.
 */
export async function giveTo({ uid, gid }: Owner, path: string): Promise<void> {
  const file = await open(path, withoutLinks('r'));
  try {
    await file.chown(uid, gid);
    await file.chmod(0o600);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS'].includes(code)) throw error;
  } finally {
    await file.close();
  }
}

/**
 * True if this user is known not to be able to read and write the file. Asks as that user, since modes do not show
 * access lists, nor what a file server allows.
 */
export async function isDenied(runner: Runner, { uid, gid }: Owner, path: string): Promise<boolean> {
  const user = ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups'];
  // The shell asks the kernel. The program `test` of the Rust coreutils only compares the mode.
  const test = ['sh', '-c', 'test -r "$1" && test -w "$1"', 'sh', path];
  const { code, stderr } = await runner.run([...user, ...test], {
    timeoutMs: 60_000,
  });
  // `test` prints nothing. If setpriv itself fails, the start of the VM decides.
  return code === 1 && stderr === '';
}
