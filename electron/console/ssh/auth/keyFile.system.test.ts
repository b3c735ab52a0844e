import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { decryptKey, readKeyFile } from './keyFile.ts';
import { fromPkcs8 } from './pkcs8.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-keys-'));
afterAll(() => rmSync(folder, { recursive: true }));

function made(name: string, ...options: string[]): string {
  const file = join(folder, name);
  execFileSync('ssh-keygen', ['-q', '-C', '', '-f', file, ...options]);
  return file;
}

/** The public key that `ssh-keygen` wrote next to the private one. */
const beside = (file: string) => readFileSync(`${file}.pub`, 'utf8').split(' ')[1];

describe('a key file of ssh-keygen', () => {
  it.each([['rsa'], ['ecdsa']])('can be used in PKCS#8: %s', async (type) => {
    const file = made(`pkcs8-${type}`, '-t', type, '-m', 'PKCS8', '-N', '');
    const key = await readKeyFile(file);
    expect(key?.state === 'ready' && key.privateKey.getPublicSSH().toString('base64')).toBe(beside(file));
  });

  it('can be used in PKCS#8 with the right passphrase', async () => {
    const file = made('pkcs8-locked', '-t', 'rsa', '-m', 'PKCS8', '-N', 'secret12');
    const key = await readKeyFile(file);
    if (key?.state !== 'encrypted') throw new Error(`it is ${key?.state}`);
    expect(key.publicKey?.getPublicSSH().toString('base64')).toBe(beside(file));
    expect(decryptKey(key.data, 'wrong')).toBeNull();
    expect(decryptKey(key.data, 'secret12')).toMatchObject({ type: 'ssh-rsa' });
  });

  it('with an unknown cipher is refused before asking for a passphrase', async () => {
    const file = made('chacha', '-t', 'ed25519', '-Z', 'chacha20-poly1305@openssh.com', '-N', 'secret12');
    expect(await readKeyFile(file)).toMatchObject({
      state: 'unusable',
      reason: 'it is encrypted in a way that Minime does not know (chacha20-poly1305@openssh.com)',
    });
  });

  it.each(['3des-cbc', 'aes256-cbc', 'aes128-ctr', 'aes256-gcm@openssh.com'])('with %s', async (cipher) => {
    const key = await readKeyFile(made(cipher, '-t', 'ed25519', '-Z', cipher, '-N', 'secret12'));
    if (key?.state !== 'encrypted') throw new Error(`it is ${key?.state}`);
    expect(decryptKey(key.data, 'wrong')).toBeNull();
    expect(decryptKey(key.data, 'secret12')).toMatchObject({ type: 'ssh-ed25519' });
  });
});

it('an Ed25519 key created by openssl can sign', async () => {
  const { privateKey } = generateKeyPairSync('ed25519');
  const file = join(folder, 'openssl');
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const key = await readKeyFile(file);
  if (key?.state !== 'ready') throw new Error(`it is ${key?.state}`);
  const signature = key.privateKey.sign(Buffer.from('x'));
  expect(key.privateKey.verify(Buffer.from('x'), signature as Buffer)).toBe(true);
  expect(fromPkcs8('-----BEGIN PRIVATE KEY-----\nx\n-----END PRIVATE KEY-----')).toBeInstanceOf(Error);
});

it('a PuTTY key is refused with the command that converts it', async () => {
  const file = join(folder, 'version3.ppk');
  writeFileSync(file, 'PuTTY-User-Key-File-3: ssh-ed25519\r\nEncryption: none\r\nComment: \r\n');
  expect(await readKeyFile(file)).toMatchObject({
    state: 'unusable',
    reason: `this is a PuTTY key of version 3; convert it: puttygen '${file}' -O private-openssh -o '${join(folder, 'version3')}.openssh'`,
  });
});

it('a key on a security token is not reported as damaged', async () => {
  const string = (text: string) => `${String.fromCharCode(0, 0, 0, text.length)}${text}`;
  const type = string('sk-ssh-ed25519@openssh.com');
  const blob = `openssh-key-v1\0${string('none')}${string('none')}${string('')}\0\0\0\u0001${string(`${type}${string('x'.repeat(32))}`)}${string('rest')}`;
  const file = join(folder, 'token');
  writeFileSync(
    file,
    `-----BEGIN OPENSSH PRIVATE KEY-----\n${Buffer.from(blob, 'latin1').toString('base64')}\n-----END OPENSSH PRIVATE KEY-----\n`,
  );
  expect(await readKeyFile(file)).toMatchObject({ reason: expect.stringContaining('security token') });
});
