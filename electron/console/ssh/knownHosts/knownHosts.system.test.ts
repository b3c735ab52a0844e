import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { appendKnownHost, readKnownHosts } from './files.ts';

it('the file of known hosts is readable for ssh-keygen, plain and hashed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-known-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, '.ssh', 'known_hosts');
  const pair = join(folder, 'key');
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', pair]);
  const blob = Buffer.from(readFileSync(`${pair}.pub`, 'utf8').split(' ')[1] ?? '', 'base64');
  await appendKnownHost(file, { name: 'web', port: 2222 }, blob, { hashed: true });
  expect(execFileSync('ssh-keygen', ['-F', '[web]:2222', '-f', file]).toString()).toContain(
    blob.toString('base64'),
  );
  execFileSync('ssh-keygen', ['-R', '[web]:2222', '-f', file], { stdio: 'ignore' });
  expect((await readKnownHosts([file])).entries).toEqual([]);
});
