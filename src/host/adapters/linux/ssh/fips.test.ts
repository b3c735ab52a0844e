import { expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { fipsHostKey } from '../../../../provision/fips.ts';
import { explainedByFips } from './fips.ts';

it('FIPS mode explains a refused host key only if that is an Ed25519 key', () => {
  const changed = new MinimeError({ kind: 'host-key-changed', message: 'It has another key.' });
  const off = new MinimeError({ kind: 'unreachable', message: 'It is off.' });
  const nas = { name: 'nas', hostKey: 'AAAAC3NzaC1lZDI1NTE5AAAAIPfl', remedy: 'Set it up again.' };
  expect(explainedByFips(changed, nas, true)).toMatchObject({ kind: 'unsupported' });
  expect(explainedByFips(changed, nas, false)).toBe(changed);
  expect(explainedByFips(changed, { ...nas, hostKey: 'AAAAE2VjZHNh' }, true)).toBe(changed);
  expect(explainedByFips(off, nas, true)).toBe(off);
});

it('a machine is asked for another host key, and nothing but a key is taken', async () => {
  const withRsa = (stdout: string) =>
    fipsHostKey({
      label: 'nas',
      exec: async ([, path]) => ({
        stderr: '',
        ...(path?.includes('_rsa_') ? { code: 0, stdout } : { code: 1, stdout: '' }),
      }),
    });
  const key = 'A'.repeat(60);
  expect(await withRsa(`ssh-rsa ${key} root@nas\n* ssh-rsa B`)).toEqual({ type: 'ssh-rsa', key });
  await expect(withRsa(`ssh-rsa ${key}"`)).rejects.toThrow('cannot check');
});
