import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runner } from '../../testing/sampleRepository.ts';
import { findKnownKey } from './knownKey.ts';

const key = 'AAAAC3NzaC1lZDI1NTE5AAAAIAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE';

it('finds the host key of a machine that only the system-wide file knows', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-known-'));
  const file = join(folder, 'ssh_known_hosts');
  await writeFile(
    file,
    `@revoked nas.invalid ssh-ed25519 ${key.replace('BAQE', 'BAQF')}\n[nas.invalid]:2222,other ssh-ed25519 ${key}\n`,
  );
  const find = (port: number) => findKnownKey(runner, { machine: 'nas.invalid', port }, file);
  expect(await find(2222)).toBe(key);
  expect(await find(22)).toBeUndefined();
  await rm(folder, { recursive: true });
  expect(await find(2222)).toBeUndefined();
});
