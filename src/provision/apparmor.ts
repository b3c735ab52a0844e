const FOLDER = '/etc/apparmor.d';
export const OWN_FILE = `${FOLDER}/abstractions/libvirt-qemu.d/minime`;
/** Older versions of libvirt read only this file, which also has the admin's lines. */
export const LOCAL_FILE = `${FOLDER}/local/abstractions/libvirt-qemu`;
export const MARK = '# added by Minime';
export const LINE = `/run/minime/restore-points.sock rw, ${MARK}`;

interface Files {
  /** Null if there is no such file. */
  text(path: string): Promise<string | null>;
}

/** The file that the profile of every VM includes. Undefined if AppArmor is off, or libvirt has no such profile. */
export async function apparmorFileOf(files: Files): Promise<string | undefined> {
  if ((await files.text('/sys/module/apparmor/parameters/enabled'))?.trim() !== 'Y') return undefined;
  const profile = (await files.text(`${FOLDER}/abstractions/libvirt-qemu`)) ?? '';
  const included = [...profile.matchAll(/^[ \t]*#?include (?:if exists )?<(\S+)>/gm)].map(([, path]) => path);
  if (included.includes('abstractions/libvirt-qemu.d')) return OWN_FILE;
  return included.includes('local/abstractions/libvirt-qemu') ? LOCAL_FILE : undefined;
}

export const hasLine = async (files: Files, path: string): Promise<boolean> =>
  (await files.text(path))?.split('\n').includes(LINE) === true;
