import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { decrypt, encrypt } from '../../src/host/backup/targets/vault/format/age.ts';
import { newSheetKey, recipientOf } from '../../src/vault/keys.ts';
import {
  makeFolder,
  onlyOnDouble,
  projectFolder,
  removeFolder,
  runtime,
  testedOn,
} from './electron/shell.ts';

const ed448 = JSON.stringify(
  generateKeyPairSync('ed448').privateKey.export({ type: 'pkcs8', format: 'pem' }),
);

const lacking = [
  "c.createHash('shake256')",
  "new c.Hash('sha3-256')",
  "c.hash('blake2b512', '')",
  "c.createHmac('sm3', 'key')",
  "c.hkdfSync('sha512-224', 'key', '', '', 8)",
  "c.pbkdf2Sync('key', '', 1, 8, 'sha3-512')",
  "c.createCipheriv('chacha20', bytes(32), bytes(16))",
  "c.createDecipheriv('des-ede3-ecb', bytes(24), null)",
  "c.createECDH('secp256k1')",
  "c.getDiffieHellman('modp2')",
  "c.generateKeyPairSync('x448')",
  "promisify(c.generateKeyPair)('ec', { namedCurve: 'brainpoolP256r1' })",
  `c.createPrivateKey(${ed448})`,
  `c.sign(null, bytes(1), ${ed448})`,
  "crypto.subtle.generateKey('Ed448', false, ['sign'])",
];
const present = [
  "c.createHash('SHA256')",
  "c.createCipheriv('aes-256-gcm', bytes(32), bytes(12))",
  "c.sign(null, bytes(1), (await promisify(c.generateKeyPair)('ed25519')).privateKey)",
  "crypto.subtle.digest('SHA-256', bytes(1))",
  "c.getCiphers().includes('aes-128-ctr') && !c.getCiphers().includes('chacha20')",
];

const app = `
  import * as c from 'node:crypto';
  import { once } from 'node:events';
  import { promisify } from 'node:util';
  import { isMainThread, parentPort, Worker } from 'node:worker_threads';
  const bytes = Buffer.alloc;
  const calls = [${[...lacking, ...present].map((call) => `async () => ${call}`).join()}];
  const results = await Promise.all(calls.map((call) => call().then(Boolean, String)));
  if (isMainThread) {
    console.log(JSON.stringify([results, ...(await once(new Worker(new URL(import.meta.url)), 'message'))]));
    process.exit();
  }
  parentPort.postMessage(results);
`;

test.each(onlyOnDouble)("the double has only BoringSSL's algorithms, in workers too", () => {
  const folder = makeFolder();
  onTestFinished(() => removeFolder(folder));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'app', main: 'main.mjs' }));
  writeFileSync(join(folder, 'main.mjs'), app);
  const output = execFileSync(runtime, [folder], {
    encoding: 'utf8',
  });
  const expected = [
    ...lacking.map((): unknown => expect.stringContaining('BoringSSL lacks')),
    ...present.map(() => true),
  ];
  expect(JSON.parse(output)).toEqual([expected, expected]);
});

test(`embedded hosts read and write the files of a vault with BoringSSL's algorithms (${testedOn})`, async () => {
  const folder = makeFolder();
  onTestFinished(() => removeFolder(folder));
  const [key, plain] = [newSheetKey(), Buffer.alloc(70_000, 'data')];
  const input = Buffer.concat(await encrypt(plain, { recipients: [await recipientOf(key)], identity: key }));
  const output = join(folder, 'encrypted');
  const contents = `
    import { writeFileSync } from 'node:fs';
    import { decrypt, encrypt } from './src/host/backup/targets/vault/format/age.ts';
    import { recipientOf } from './src/vault/keys.ts';
    const plain = await decrypt(Buffer.from('${input.toString('hex')}', 'hex'), '${key}');
    const readers = { recipients: [await recipientOf('${key}')], identity: '${key}' };
    writeFileSync(${JSON.stringify(output)}, Buffer.concat(await encrypt(plain, readers)));
    process.exit();`;
  buildSync({
    stdin: { contents, resolveDir: projectFolder },
    outfile: join(folder, 'main.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
  });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'app', main: 'main.mjs' }));
  // Electron shows an uncaught error in a dialog, and would wait there for ever.
  execFileSync(runtime, ['--no-sandbox', folder], { timeout: 120_000, killSignal: 'SIGKILL' });
  expect((await decrypt(readFileSync(output), key)).equals(plain)).toBe(true);
});
