import { expect, it } from 'vitest';
import { isGap, isOtherStorage } from '../../../../contract/backups/leftOut.ts';
import { otherStorage } from './otherStorage.ts';

const definition = `<domain><devices>
  <filesystem><source dir='/srv/files'/><target dir='files'/></filesystem>
  <filesystem><source dir='/srv/tools'/><target dir='tools'/><readonly/></filesystem>
  <memory model='dimm'/>
  <memory model='nvdimm'><source><path>/srv/nv</path></source></memory>
  <memory model='virtio-pmem'><source><path>/srv/pmem</path></source></memory>
  <hostdev type='scsi'/><hostdev type='usb'/><hostdev type='mdev'/><pstore/>
</devices></domain>`;

it('names storage that is no disk, and calls it a gap only if it holds data of the guest', () => {
  const all = otherStorage(definition, ['memory2']);
  expect(all.filter(isGap).map(({ target, why }) => `${target}: ${why}`)).toEqual([
    'filesystem0: it is a shared folder of the host (/srv/files)',
    'memory1: it is persistent memory (NVDIMM, /srv/nv)',
    'hostdev0: it is storage of the host that is passed through',
  ]);
  expect(all.filter((one) => !isGap(one)).map(({ target }) => target)).toEqual([
    'filesystem1',
    'memory2',
    'hostdev1',
    'pstore0',
  ]);
  expect(all.filter(({ target }) => !isOtherStorage(target))).toEqual([]);
});
