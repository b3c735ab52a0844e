import { mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseXml } from '../../../../util/xml.ts';
import { describeDisk } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { jobDiskOf } from './jobXml.ts';
import { trackedImageOf } from './trackedImage.ts';
import { doubtOf, placeOf } from './trackingPlan.ts';

const xmlOf = (format: string, more = '') =>
  parseXml(`<disk><driver type="${format}"/><source file="/web"/>${more}</disk>`, 'disk');
const why = (text: string) => ({ why: expect.stringContaining(text) as string });

it.each([
  ['qcow2', '', false, false, 'image'],
  ['qcow2', '', true, true, 'memory'],
  ['qcow2', '', true, false, why('has snapshots')],
  ['qcow2', '<readonly/>', false, true, why('what others write')],
  ['raw', '', false, true, 'memory'],
  ['raw', '', false, false, why('switched off')],
  ['raw', '<shareable/>', false, true, why('what others write')],
])(
  'tracks %s %s with snapshots: %s, memory allowed: %s',
  (format, more, hasSnapshots, mayUseMemory, place) => {
    const disk = jobDiskOf(describeDisk(xmlOf(format, more)));
    expect(placeOf(disk, { hasSnapshots, mayUseMemory })).toEqual(place);
  },
);

it('trusts no bitmap of a disk that was off, or had another image', () => {
  expect(doubtOf('/web', '/web')).toBeUndefined();
  expect(doubtOf('/mail', '/web')).toContain('another image');
  for (const before of [undefined, 'off-12']) expect(doubtOf(before, '/web')).toContain('not tracked');
});

it('notices a new time or size of any backing file, and continues points that have no stamp', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-backing-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [middle, base] = [join(folder, 'middle'), join(folder, 'base')];
  const below = (path: string, more = '') => `<backingStore><source file="${path}"/>${more}</backingStore>`;
  const disk = xmlOf('qcow2', below(middle, below(base, '<backingStore/>')));
  const after = async (content: string, time: number): Promise<string> => {
    await writeFile(base, content);
    await utimes(base, time, time);
    return await trackedImageOf({} as Virsh, '/web', disk);
  };
  await writeFile(middle, '');
  const first = await after('one', 1000);
  expect(doubtOf(first, await after('one', 1000))).toBeUndefined();
  expect(doubtOf(first, await after('two', 1001))).toContain('a backing file has changed');
  expect(doubtOf(first, await after('three', 1000))).toContain('a backing file has changed');
  expect(doubtOf('/web', first)).toBeUndefined();
});
