import { expect, it } from 'vitest';
import { parseXml, writeXml } from '../../../../util/xml.ts';
import { separateNewVm } from './separateNewVm.ts';

const copyOf = (device: string) =>
  separateNewVm(parseXml(`<domain><devices>${device}</devices></domain>`, 'domain'));

it.each([
  "<serial type='file'><source path='/once'/></serial>",
  "<console type='pty'><log file='/once'/></console>",
  "<channel type='unix'><source mode='bind' path='/once'/></channel>",
  "<filesystem><source dir='/once'/></filesystem>",
  "<hostdev mode='capabilities' type='storage'><source><block>/once</block></source></hostdev>",
  "<interface type='vhostuser'><source type='unix' path='/once'/></interface>",
  "<tpm><backend type='passthrough'><device path='/once'/></backend></tpm>",
  "<memory model='nvdimm'><source><path>/once</path></source></memory>",
  "<graphics type='vnc' socket='/once'/>",
  "<invented path='/once'/>",
])('a copy does not get %s, and says so', (device) => {
  const { domain, lacks } = copyOf(device);
  expect(writeXml(domain)).not.toContain('/once');
  expect(lacks).toHaveLength(1);
});

it('a copy keeps what any number of VMs can use', () => {
  const shared =
    "<filesystem><source dir='/docs'/><readonly/></filesystem><interface type='bridge'><source bridge='br0'/></interface>";
  expect(copyOf(shared).lacks).toEqual([]);
});
