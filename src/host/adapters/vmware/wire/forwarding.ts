import type { VmwareHost } from '../../../ports/vmware.ts';

/** Their arguments and results can be sent to another process as they are. */
export const plainCalls = [
  'setUp',
  'tearDown',
  'state',
  'readFile',
  'writeFile',
  'list',
  'makeFolder',
  'renameFolder',
  'removeOwnFolder',
  'saveSettings',
  'register',
  'unregister',
  'reload',
  'start',
  'shutdown',
  'powerOff',
  'powerOffHost',
  'answer',
  'setAutostart',
  'enableTracking',
  'snapshot',
  'removeSnapshot',
  'changedAreas',
] satisfies (keyof VmwareHost)[];
export const replicaDiskCalls = [
  'changeDisk',
  'diskStamp',
  'growDisk',
  'removeDisk',
] satisfies (keyof VmwareHost)[];
export type PlainCall = (typeof plainCalls)[number];

/** An object with these methods, which all go to `call`. */
export const forwarding = <Name extends keyof VmwareHost>(
  names: readonly Name[],
  call: (name: Name, given: unknown[]) => Promise<unknown>,
): Pick<VmwareHost, Name> =>
  Object.fromEntries(names.map((name) => [name, (...given: unknown[]) => call(name, given)])) as never;

export const callOn = <Name extends keyof VmwareHost>(
  host: Pick<VmwareHost, Name>,
  name: Name,
  given: unknown[],
): Promise<unknown> => (host[name] as (...given: unknown[]) => Promise<unknown>)(...given);
