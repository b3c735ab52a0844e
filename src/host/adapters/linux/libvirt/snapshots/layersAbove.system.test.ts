import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ChildRunner } from '../../runner/childRunner.ts';
import { qemuOwner } from '../state-files/stateFiles.ts';
import { layersAbove } from './layersAbove.ts';

// Other users may not be able to enter the folder for tests.
const folder = mkdtempSync('/tmp/minime-layers-');
const disk = join(folder, 'web.qcow2');
const above = join(folder, 'web.snapshot');
const xml = `<domain type='kvm'><uuid>aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa</uuid><name>web</name><memory>1</memory>
  <os><type arch='x86_64' machine='q35'>hvm</type></os><devices>
  <disk type='file' device='disk'><source file='${disk}'/><target dev='vda'/></disk></devices></domain>`;

beforeAll(async () => {
  execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', disk, '1M']);
  execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', 'qcow2', '-b', disk, above]);
  utimesSync(disk, 1, 1);
  const { uid, gid } = await qemuOwner();
  chownSync(above, uid, gid);
  chmodSync(above, 0o600);
  chmodSync(folder, 0o755);
});
afterAll(() => rmSync(folder, { recursive: true }));

const layers = (change: (argv: readonly string[]) => readonly string[]) =>
  layersAbove({ run: (argv, options) => new ChildRunner().run(change(argv), options) }, { xml, tpm: [] });

it('finds a layer that root may not read, as with root_squash', async () => {
  const squashed = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];
  expect(await layers((argv) => (argv[0] === 'setpriv' ? argv : [...squashed, ...argv]))).toEqual([
    { disk, above },
  ]);
});

it('does not take a failed read for the absence of layers', async () => {
  // The start of this file can never be read.
  const failing = layers((argv) => argv.flatMap((word) => (word === '{}' ? ['/proc/self/mem', word] : word)));
  await expect(failing).rejects.toMatchObject({
    info: { kind: 'storage', cause: expect.stringContaining('Input/output error') },
  });
});
