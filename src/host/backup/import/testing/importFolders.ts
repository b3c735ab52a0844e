import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import type { VmImport } from '../../../../contract/vmware/vmImport.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { images, mib, signal } from '../../testing/sampleRepository.ts';
import { type ImportOptions, importVm } from '../importVm.ts';
import { withSource } from '../openSource.ts';

/* Each test of an import gets a folder to import from, one to import into, and a host. */

export let from: string;
export let into: string;
export let fake: FakeHost;

export const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd: from, encoding: 'utf8', stdio: 'pipe' });
export const put = (name: string, content: string | Uint8Array): void =>
  fs.writeFileSync(join(from, name), content);
export const get = (name: string): Buffer => fs.readFileSync(join(from, name));
export const makeVmdk = (name: string, subformat: string): string =>
  run('qemu-img', 'convert', '-O', 'vmdk', '-o', `subformat=${subformat}`, '../raw', name);
export const descriptor = (type: string, extent: string, more = 'CID=1\nparentCID=ffffffff'): string =>
  `# Disk DescriptorFile\nversion=1\n${more}\ncreateType="${type}"\nRW 16384 ${extent}\n`;

export function withFooter(stream: Buffer): Buffer {
  const footer = Buffer.concat([Buffer.alloc(512), stream.subarray(0, 512), Buffer.alloc(512)]);
  footer.writeUInt32LE(3, 12);
  stream.writeBigInt64LE(-1n, 56);
  return Buffer.concat([stream, Buffer.alloc(-stream.length & 511), footer]);
}

export const imported = (
  wanted: Partial<VmImport> = {},
  options: Partial<ImportOptions> = {},
): ReturnType<typeof importVm> =>
  importVm(
    { host: fake.host, images },
    { path: from, folder: into, ...wanted },
    { signal, onProgress: () => undefined, ...options },
  );
export const expectSameAs = (name: string): void =>
  expect(run('qemu-img', 'compare', name, join(into, 'web-sda.qcow2'))).toContain('identical');

export const said = async (importing: ReturnType<typeof imported>): Promise<string> =>
  (await importing).findings.map(({ title }) => title).join('\n');
export const definition = (): string => [...fake.vms.values()][0]?.content.xml ?? '';

export async function expectRefusal(text: string, importing: Promise<unknown> = imported()): Promise<void> {
  const error: unknown = await importing.catch((thrown: unknown) => thrown);
  expect(error instanceof MinimeError ? JSON.stringify(error.info) : String(error)).toContain(text);
  expect([fs.readdirSync(into), fake.vms.size]).toEqual([[], 0]);
}

/** Pass this to `beforeEach`. It returns the function that removes the folders. */
export function makeFolders(): () => void {
  const folder = fs.mkdtempSync(join(tmpdir(), 'minime-import-'));
  [from, into] = [join(folder, 'from'), join(folder, 'into')];
  for (const one of [from, into]) fs.mkdirSync(one);
  const content = Buffer.alloc(8 * mib);
  for (const at of [0, 2 * mib - 70_000, 8 * mib - 200_000]) randomBytes(200_000).copy(content, at);
  put('../raw', content);
  fake = new FakeHost(folder);
  fake.config = undefined;
  return () => fs.rmSync(folder, { recursive: true });
}

/** Reads a VM whose file has some bytes changed, among its first `within`. */
export async function fuzz(name: string, within: number): Promise<void> {
  const whole = get(name);
  const place = fc.oneof(fc.nat(160), fc.nat(within));
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(255)), { minLength: 1, maxLength: 5 }), async (edits) => {
      const damaged = Buffer.from(whole);
      for (const [at, byte] of edits) damaged[at] = byte;
      put(name, damaged);
      const reading = withSource(from, signal, async ({ disks }) =>
        disks[0]?.content?.overlay(Buffer.alloc(mib), 0),
      );
      await reading.catch((error: unknown) =>
        error instanceof MinimeError ? undefined : Promise.reject(error),
      );
    }),
  );
}
