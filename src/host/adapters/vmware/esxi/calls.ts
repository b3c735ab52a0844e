import type { ErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareHost, VmwareLogin } from '../../../ports/vmware.ts';

/** The `vmcl` command that talks to ESXi hosts for the agent. */
export const hostsCommand = 'vmware-hosts';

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
  'answer',
  'setAutostart',
  'enableTracking',
  'snapshot',
  'removeSnapshot',
  'changedAreas',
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

/** Each names its host in full, so a new process needs nothing else. `handle`: one for each `open`. */
export interface Request {
  id: number;
  handle: number;
  address: VmwareAddress;
  login: VmwareLogin;
  folder: string;
  call: PlainCall | 'cloneDisk' | 'close';
  given: unknown[];
}
export type ToHosts = Request | { cancel: number };

/** A `state` that is the one of the last answer has no value. */
export type FromHosts =
  | { id: number; value: unknown }
  | { id: number; error: ErrorInfo }
  | { id: number; share: number }
  | 'alive';
