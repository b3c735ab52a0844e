import { type HostAddress, hostAddressSchema } from '../../../contract/console-api/inventory.ts';
import { texts } from './texts.ts';

const { portRange } = texts.add;

/** The fields of the dialog as typed. */
export interface AddressFields {
  address: string;
  port: string;
  user: string;
  identityFile: string;
}

export type AddressProblems = Partial<Record<keyof AddressFields, string>>;

/** The address described by the fields, or what is wrong with which field, in the contract's words. */
export function readAddress(fields: AddressFields): { value: HostAddress } | { problems: AddressProblems } {
  // Enter submits the form before the address has been split.
  const { address, ...rest } = { ...fields, ...splitPasted(fields.address) };
  const port = rest.port.trim();
  const user = rest.user.trim();
  const identityFile = fields.identityFile.trim();
  if (port !== '' && !/^\d+$/.test(port)) return { problems: { port: portRange } };
  const parsed = hostAddressSchema.safeParse({
    address,
    ...(port === '' ? {} : { port: Number(port) }),
    ...(user === '' ? {} : { user }),
    ...(identityFile === '' ? {} : { identityFile }),
  });
  if (parsed.success) return { value: parsed.data };
  const problems: AddressProblems = {};
  for (const issue of parsed.error.issues) {
    const field = issue.path[0];
    if (field === 'port') problems.port ??= portRange;
    else if (field === 'address' || field === 'user' || field === 'identityFile')
      problems[field] ??= issue.message;
  }
  return { problems };
}

/** Splits a pasted `user@host:port`. Leaves an IPv6 address as it is. */
export function splitPasted(text: string): Partial<AddressFields> {
  const match = /^(?:([^@\s]+)@)?([^@:\s]+)(?::(\d{1,5}))?$/.exec(text.trim());
  if (match === null) return { address: text };
  const [, user, address, port] = match;
  return {
    address: address ?? text,
    ...(user === undefined ? {} : { user }),
    ...(port === undefined ? {} : { port }),
  };
}
