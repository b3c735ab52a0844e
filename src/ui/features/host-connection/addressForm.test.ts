import { describe, expect, it } from 'vitest';
import { readAddress, splitPasted } from './addressForm.ts';

const fields = { address: 'kvm1', port: '', user: '', identityFile: '' };

describe('the address of a host', () => {
  it('omits empty fields', () => expect(readAddress(fields)).toEqual({ value: { address: 'kvm1' } }));

  it('reads all fields', () =>
    expect(
      readAddress({ address: ' kvm1 ', port: '2222', user: 'admin', identityFile: '~/.ssh/lab' }),
    ).toEqual({
      value: { address: 'kvm1', port: 2222, user: 'admin', identityFile: '~/.ssh/lab' },
    }));

  it('splits a pasted address even if Enter is pressed at once', () =>
    expect(readAddress({ ...fields, address: 'root@kvm1:2222' })).toEqual({
      value: { address: 'kvm1', port: 2222, user: 'root' },
    }));

  it.each([
    [{ address: '' }, 'address', 'Enter a host name or an IP address.'],
    [{ address: '-oProxyCommand=x' }, 'address', 'only letters, digits'],
    [{ port: '70000' }, 'port', 'from 1 to 65535'],
    [{ port: '22x' }, 'port', 'from 1 to 65535'],
    [{ user: 'a b' }, 'user', 'not allowed'],
  ] as const)('refuses %j with words at the field', (wrong, field, words) => {
    const result = readAddress({ ...fields, ...wrong });
    expect('problems' in result ? result.problems[field] : null).toContain(words);
  });

  it.each([
    ['root@kvm1:2222', { user: 'root', address: 'kvm1', port: '2222' }],
    ['kvm1', { address: 'kvm1' }],
    ['fe80::1', { address: 'fe80::1' }],
  ])('splits %s', (text, parts) => expect(splitPasted(text)).toEqual(parts));
});
