import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { ChildRunner } from '../../../adapters/linux/runner/childRunner.ts';
import { systemClock } from '../../../ports/clock.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { stoppedStamp } from './stoppedStamp.ts';

let folder: string;
const shell = (script: string): void => void execFileSync('sh', ['-ec', script], { cwd: folder });
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-stamp-'));
  shell(`truncate -s 1M base other; ln -s base link
    qemu-img create -q -f qcow2 -b link -F raw -o data_file=$PWD/data middle
    qemu-img create -q -f qcow2 -b middle -F qcow2 top`);
  return () => rm(folder, { recursive: true });
});

const top = `<driver type='qcow2'/><source file='@/top'/>`;

async function stampOf(inside = top, type = 'file'): Promise<string | undefined> {
  const xml = `<disk type='${type}'>${inside.replaceAll('@', folder)}<target dev='vda'/></disk>`;
  const [disk] = disksIn(`<domain><devices>${xml}</devices></domain>`);
  if (disk === undefined) throw new Error('that is no disk');
  const [host, runner] = [{ ...new FakeHost(folder).host, clock: systemClock }, new ChildRunner()];
  return await stoppedStamp({ host, runner, virsh: new Virsh(runner) }, disk);
}

it('stays when the disk is read, and changes with anything that a guest could see', async () => {
  let before = await stampOf();
  shell('qemu-img convert top copy');
  expect(await stampOf()).toBe(before);
  for (const change of [
    'qemu-io -c "write 0 512" top',
    'printf x 1<>data',
    'touch -r base time; printf x 1<>base; touch -r time base',
    'cp -p middle new; mv new middle',
    'ln -sf other link',
  ]) {
    shell(change);
    const now = await stampOf();
    expect([before, undefined]).not.toContain(now);
    before = now;
  }
});

it('follows the definition where that overrides the header', async () => {
  const onOther = `${top}<backingStore type='file'><format type='raw'/><source file='@/other'/></backingStore>`;
  const sliced = (offset: number): string =>
    `<source file='@/base'><slices><slice type='storage' offset='${offset}' size='512'/></slices></source>`;
  const stamps = await Promise.all(
    [top, `${top}<backingStore/>`, onOther, sliced(0), sliced(512)].map((xml) => stampOf(xml)),
  );
  shell('printf x 1<>other');
  expect(new Set([...stamps, await stampOf(onOther), undefined]).size).toBe(7);
});

it.each([
  ['a network disk', '-F raw -b nbd+unix:///?socket=$PWD/socket'],
  ['a format that may name more files', '-F vmdk -b other'],
  ['a missing file', '-F raw -b gone'],
])('is missing for an image on top of %s', async (_what, backing) => {
  shell(`qemu-img rebase -u ${backing} middle`);
  expect(await stampOf()).toBeUndefined();
});

it('is missing for a special file, a block device and a shared disk', async () => {
  shell('mkfifo special');
  expect(await stampOf(`<source file='@/special'/>`)).toBeUndefined();
  expect(await stampOf(`<source dev='@/base'/>`, 'block')).toBeUndefined();
  expect(await stampOf(`<source file='@/base'/><shareable/>`)).toBeUndefined();
});
