import { MinimeError } from '../../../../contract/errors.ts';
import { listed } from '../../../../contract/listed.ts';

const digitsOf = (uuid: string): string => uuid.toLowerCase().replace(/[\s{}-]/g, '');
/** macOS writes a letter with an accent as two characters. */
const loosely = (name: string): string => name.trim().normalize('NFC').toLowerCase();

/**
 * The VMs that an admin may mean: by the UUID in any spelling, else by the exact name, else by the name in any case.
 * Never by a part of a name, since the command may switch the VM off. Pure.
 */
export function vmsCalled<T extends { uuid: string; name: string }>(typed: string, vms: readonly T[]): T[] {
  const tests: ((vm: T) => boolean)[] = [
    ({ uuid }) => uuid !== '' && digitsOf(uuid) === digitsOf(typed),
    ({ name }) => name === typed,
    ({ name }) => loosely(name) === loosely(typed),
  ];
  return tests.map((test) => vms.filter(test)).find((found) => found.length > 0) ?? [];
}

/** The host that an admin means, who may add its domain, as inventories do. Throws `not-found`. Pure. */
export function hostCalled(typed: string, hosts: readonly string[]): string {
  const tests: ((name: string) => boolean)[] = [
    (name) => name === typed,
    (name) => loosely(name) === loosely(typed),
    (name) => loosely(name) === loosely(typed).split('.')[0],
  ];
  const [only, other] = tests.map((test) => hosts.filter(test)).find((found) => found.length > 0) ?? [];
  if (only !== undefined && other === undefined) return only;
  throw new MinimeError({
    kind: 'not-found',
    message: `The cluster has no host ${typed}.`,
    remedy: `Name one of its hosts: ${listed([...hosts])}.`,
  });
}
