import { type HostAddress, hostAddressSchema } from '../../../contract/console-api/inventory.ts';
import { wholeNumberIn } from '../../components/fields/typedNumber.ts';
import { isIpv6, readKeyPath, readPasted, unwrap } from './pasted.ts';
import { texts } from './texts.ts';

const { keyNotPath, notOneHost, portRange } = texts.add;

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
  const pasted = readPasted(fields.address);
  if ('problem' in pasted) return { problems: { address: pasted.problem } };
  // Enter submits the form before the address has been split.
  const { address, port, user, identityFile } = tidyFields(fields);
  if (/\s/.test(address) || (address.includes(':') && !isIpv6(address)))
    return { problems: { address: notOneHost } };
  if (port !== '' && Number.isNaN(wholeNumberIn(port))) return { problems: { port: portRange } };
  if (/^(-----BEGIN |PuTTY-User-Key-File|\S+ AAAA)/.test(identityFile))
    return { problems: { identityFile: keyNotPath } };
  const parsed = hostAddressSchema.safeParse({
    address,
    ...(port === '' ? {} : { port: wholeNumberIn(port) }),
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

/** Spreads what was pasted as the address over the fields, and reduces each to its plain value. */
export function tidyFields(fields: AddressFields): AddressFields {
  const pasted = readPasted(fields.address);
  const { address, port, user, identityFile } = { ...fields, ...('problem' in pasted ? {} : pasted) };
  return {
    address,
    port: unwrap(unwrap(port).replace(/^(-p|port[\s=:]+|:)/i, '')).replace(/\/tcp$/, ''),
    // `root@kvm1` may come from a prompt, but `ann@example.org` is the name of an account in a directory.
    user: withoutEnding(unwrap(unwrap(user).replace(/^(-l\s+|user[\s=:]+)/i, '')), [`@${address}`, '@']),
    identityFile: readKeyPath(identityFile),
  };
}

function withoutEnding(text: string, endings: readonly string[]): string {
  const ending = endings.find((each) => text.endsWith(each));
  return ending === undefined ? text : text.slice(0, -ending.length);
}

/** For a form without a field for the key file: an address that names one stays whole until it is read. */
export function splitPasted(text: string): Partial<AddressFields> {
  const pasted = readPasted(text);
  return 'problem' in pasted || pasted.identityFile !== undefined ? { address: text } : pasted;
}
