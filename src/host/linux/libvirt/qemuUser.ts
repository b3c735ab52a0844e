import { randomBytes } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { child, children, parseXml, text } from '../../../util/xml.ts';
import { withExplainedErrors } from '../../backup/targets/repository/trouble.ts';
import type { Runner } from '../../ports/runner.ts';
import { withoutLinks } from '../../util/unfollowing.ts';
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
  const { code, stderr } = await runner.run([...user, 'test', '-r', path, '-a', '-w', path], {
    timeoutMs: 60_000,
  });
  // `test` prints nothing. If setpriv itself fails, the start of the VM decides.
  return code === 1 && stderr === '';
}

/** Rejects with `not-permitted` unless QEMU can use files that are created in this folder. Tries it with one. */
export async function mustReach(runner: Runner, user: Owner, folder: string): Promise<void> {
  const path = join(folder, `.minime-access-${randomBytes(4).toString('hex')}`);
  await withExplainedErrors(folder, async () => {
    await (await open(path, 'wx', 0o600)).close();
    try {
      await giveTo(user, path);
      if (await isDenied(runner, user, path)) throw outOfReach(user, folder);
    } finally {
      await rm(path, { force: true });
    }
  });
}

const outOfReach = ({ uid }: Owner, folder: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: `QEMU cannot use files in ${folder}.`,
    cause: `It runs as the user with ID ${uid}. That user cannot enter this folder or one above it, or the storage does not let root give files to that user.`,
    remedy:
      'Nothing was changed. Let that user enter the folders (chmod o+x), export NFS shares with "no_root_squash", or choose another folder.',
  });
