import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { filesOf } from '../../../backup/sources/libvirt/definition.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { PointWriter } from '../../../backup/targets/repository/points/pointWriter.ts';
import { images, runner, SampleRepository, signal } from '../../../backup/testing/sampleRepository.ts';
import { readKnownPoints } from '../../../store/known-points/recordFiles.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { exitCodes } from '../exitCodes.ts';
import { addCopyCommand } from './copyCommand.ts';

it('all VMs are copied but the one whose restore point is damaged, and the cluster remembers the copies', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-copies-'));
  try {
    const { host } = new FakeHost(folder);
    const from = await SampleRepository.create(join(folder, 'from'));
    const to = await SampleRepository.create(join(folder, 'to'));
    from.keys = await signingKeys(host);
    to.keys = from.keys;
    await from.backUp();
    const vm = { uuid: '11111111-2222-4333-8444-555555555555', name: 'db' };
    const writer = await PointWriter.begin({ ...from.place, uuid: vm.uuid }, { full: false, signal });
    const facts = { vm, host: 'n1', consistency: 'crash', checkpoint: null } as const;
    const damaged = await writer.publish({ ...facts, disks: [], at: from.at }, filesOf(from.content));
    await rm(join(damaged.folder, 'domain.xml'));

    const never = () => Promise.reject(new Error('a VM was touched'));
    const platform = {
      host,
      images,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    };
    const output = new PassThrough({ encoding: 'utf8' });
    const terminal = { input: Readable.from([]), output, error: new PassThrough() };
    const codes: number[] = [];
    const program = new Command();
    addCopyCommand(program, { platform, runner, terminal, finish: (code) => void codes.push(code) });
    await program.parseAsync(['copy', '-r', from.folder, '--to', to.folder], { from: 'user' });
    expect(codes).toEqual([exitCodes.partly]);
    expect(String(output.read())).toMatch(/^db: .*is missing[^]*\nweb .*: copied/);
    const names = (await to.points()).good.map(({ manifest }) => manifest.name);
    expect(names).toHaveLength(1);
    const known = await readKnownPoints(host, to.place.repository.id, to.place.uuid);
    expect(Object.keys(known.points)).toEqual(names);
  } finally {
    await rm(folder, { recursive: true });
  }
});
