import { counts, record, switches } from './host.ts';
import { Fault, ref } from './values.ts';

export const builtInRoles = ['Admin', 'ReadOnly', 'NoAccess'];
const everyRole = ['System.Anonymous', 'System.View', 'System.Read'];

export const knownPrivileges = [
  ...everyRole,
  ...['Global.Licenses', 'Global.DisableMethods', 'Global.EnableMethods', 'Datastore.Browse'],
  ...[
    ...['DiskRandomRead', 'DiskRandomAccess', 'GetVmFiles', 'PutVmFiles'].map(
      (name) => `Provisioning.${name}`,
    ),
    ...['Config.ChangeTracking', 'Config.DiskLease', 'State.CreateSnapshot', 'State.RemoveSnapshot'],
  ].map((name) => `VirtualMachine.${name}`),
];

const failures = new Map<string, { count: number; last: number }>();

/** For SSH and the API together. A try while the account is locked renews the lock. */
export function checkPassword(user: string, password: string): boolean {
  const earlier = failures.get(user);
  const count = earlier === undefined || Date.now() - earlier.last > switches.lockoutMs ? 0 : earlier.count;
  const isRight = record.accounts[user]?.password === password;
  if (!isRight) counts.wrongPasswords++;
  if (isRight && count < 5) failures.delete(user);
  else failures.set(user, { count: count + 1, last: Date.now() });
  return isRight && count < 5;
}

export function requirePrivilege(user: string, privilegeId: string): void {
  const role = record.accounts[user]?.role ?? 'NoAccess';
  if (role === 'Admin') return;
  if (role !== 'NoAccess' && [...everyRole, ...(record.roles[role] ?? [])].includes(privilegeId)) return;
  const object = ref('Folder', 'ha-folder-root');
  throw new Fault('NoPermission', 'Permission to perform this operation was denied.', {
    object,
    privilegeId,
  });
}

/** A leading capital and a last digit count for no class. */
export function isGoodPassword(password: string): boolean {
  const counted = password.replace(/^[A-Z]/, '').replace(/\d$/, '');
  const classes = [/[a-z]/, /[A-Z]/, /\d/, /[^a-zA-Z\d]/].filter((pattern) => pattern.test(counted));
  return password.length >= 7 && password.length <= 39 && classes.length >= 3;
}
