import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { MinimeError } from '../../../../../../contract/errors.ts';
import type { Virsh } from '../../virsh.ts';
import { readSecrets, type Secret, secretObstacles } from './secrets.ts';

const uuid = '9a51e0c7-36bd-4d0e-8f72-c4b6a1d93e05';
const withSecret = (named: string): string =>
  `<domain><devices><disk type='network' device='disk'>
   <auth username='vms'><secret type='ceph' ${named}/></auth></disk></devices></domain>`;

/** `answer`: what libvirt says when asked for the value. */
const virsh = (list: string, answer: string): Pick<Virsh, 'run'> => ({
  run: async ([command]) => {
    if (command === 'secret-list') return ` UUID   Usage\n-------\n${list}`;
    if (answer.startsWith('error'))
      throw new MinimeError({ kind: 'tool-failed', message: 'virsh failed.', details: answer });
    return `${answer}\n`;
  },
});

const listed = ` ${uuid}   ceph client.vms\n`;

it.each([
  ['is missing', '', '', 'missing', ['a secret of the VM is missing']],
  [
    'was defined, but never got a value',
    listed,
    `error: Secret not found: secret '${uuid}' does not have a value`,
    'without value',
    ['a secret of the VM has no value'],
  ],
  ['is private', listed, 'error: Invalid secret: secret is private', 'private', []],
  ['is there', listed, 'c2VjcmV0', { value: 'c2VjcmV0' }, []],
])('a secret of a disk %s', async (_what, list, answer, state, titles) => {
  for (const named of [`uuid='${uuid}'`, "usage='client.vms'"]) {
    const secrets = await readSecrets(virsh(list, answer), withSecret(named));
    expect([...secrets.values()]).toEqual([state]);
    expect(secretObstacles(withSecret(named), secrets).map(({ title }) => title)).toEqual(titles);
  }
});

it('a private secret has no value while libvirt has saved none', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-secrets-'));
  const ask = async (): Promise<Secret[]> => {
    const silent = virsh(listed, 'error: Invalid secret: secret is private');
    return [...(await readSecrets(silent, withSecret(`uuid='${uuid}'`), folder)).values()];
  };
  await writeFile(join(folder, `${uuid}.xml`), '<secret/>');
  expect(await ask()).toEqual(['without value']);
  await writeFile(join(folder, `${uuid}.base64`), 'c2VjcmV0');
  expect(await ask()).toEqual(['private']);
  await rm(folder, { recursive: true });
});
