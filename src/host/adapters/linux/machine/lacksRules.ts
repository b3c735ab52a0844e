import { writeFile } from 'node:fs/promises';
import { apparmorFileOf, hasLine } from '../../../../provision/apparmor.ts';
import type { Denial } from '../../../../provision/denials.ts';
import { readIfExists } from '../../../util/filesIfThere.ts';

/** Only `resources/host/selinux/minime.cil` defines this type. */
const ownLabel = 'system_u:object_r:minime_points_exec_t:s0';

/** See `Machine.lacksRules`. Starts no tool. */
export async function lacksRules(root = ''): Promise<Denial['by'] | undefined> {
  if (await lacksModule(root)) return 'SELinux';
  return (await lacksLine(root).catch(() => false)) ? 'AppArmor' : undefined;
}

/** Asks the kernel whether its policy knows the label, as security_check_context(3) does. That changes nothing. */
const lacksModule = (root: string): Promise<boolean> =>
  writeFile(`${root}/sys/fs/selinux/context`, ownLabel, { flag: 'r+' }).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'EINVAL',
  );

async function lacksLine(root: string): Promise<boolean> {
  const files = { text: async (path: string) => (await readIfExists(root + path)) ?? null };
  const path = await apparmorFileOf(files);
  return path !== undefined && !(await hasLine(files, path));
}
