import type { ErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareLogin } from '../../../ports/vmware.ts';
import type { PlainCall } from '../wire/forwarding.ts';

/** The `vmcl` command that talks to ESXi hosts for the agent. */
export const hostsCommand = 'vmware-hosts';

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
  { id: number; value: unknown } | { id: number; error: ErrorInfo } | { id: number; share: number } | 'alive';
