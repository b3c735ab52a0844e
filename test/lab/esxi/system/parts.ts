import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { must } from '../../command.ts';
import { cacheDirectory } from '../../names.ts';

const here = (name: string): string => join(import.meta.dirname, name);

/** A folder of the cache, which `make` fills the first time. */
async function cached(name: string, make: (folder: string) => Promise<unknown>): Promise<string> {
  const folder = join(cacheDirectory, `esxi-${name}`);
  if (!existsSync(folder)) {
    await mkdir(cacheDirectory, { recursive: true });
    const draft = await mkdtemp(`${folder}.`);
    try {
      await make(draft);
      await rename(draft, folder);
    } catch (error) {
      await rm(draft, { recursive: true, force: true });
      // Another process may have been faster.
      if (!existsSync(folder)) throw error;
    }
  }
  // What was not used for a day is removed from the cache.
  await utimes(folder, new Date(), new Date());
  return folder;
}

/** The folder with `relay`, `vmkernel.so` and `records.bin`. */
export async function compiledParts(): Promise<string> {
  const relay = here('relay.c');
  const kernel = here('vmkernel.c');
  const guest = here('../../image/guest.asm');
  const hash = createHash('sha256');
  for (const source of [relay, kernel, guest]) hash.update(await readFile(source));
  return await cached(hash.digest('hex').slice(0, 12), async (folder) => {
    await must(['gcc', '-O1', '-o', `${folder}/relay`, relay]);
    await must([
      'gcc',
      '-O1',
      '-U_FORTIFY_SOURCE',
      '-shared',
      '-fPIC',
      '-o',
      `${folder}/vmkernel.so`,
      kernel,
    ]);
    await must(['nasm', '-f', 'bin', '-o', `${folder}/records.bin`, guest]);
  });
}

/** As one file, a host's program starts in a tenth of the time. */
export async function bundleHostd(outfile: string): Promise<void> {
  const entryPoints = [here('../hostd/main.ts')];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'cjs', logLevel: 'error' });
}

export async function makeHostKeys(folder: string): Promise<void> {
  for (const [type, bits] of Object.entries({ ecdsa: '256', rsa: '2048' })) {
    const file = `${folder}/ssh_host_${type}_key`;
    await rm(file, { force: true });
    await must(['ssh-keygen', '-q', '-t', type, '-b', bits, '-N', '', '-C', '', '-f', file]);
  }
}

export async function makeCertificate(folder: string): Promise<void> {
  const subject = ['-subj', '/O=VMware Installer/CN=localhost.localdomain', '-days', '3650'];
  const files = ['-keyout', `${folder}/rui.key`, '-out', `${folder}/rui.crt`];
  await must(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...subject, ...files]);
}

/** The folder with the first keys of hosts of this name. RSA keys take too long to make for each test. */
export const firstKeys = (host: string): Promise<string> =>
  cached(`keys-${host}`, (folder) => Promise.all([makeHostKeys(folder), makeCertificate(folder)]));
