import { expect, it } from 'vitest';
import { embeddedEsxi, embeddedOptionsSchema, embeddedVmCount } from '../../contract/console-api/embedded.ts';
import { designSite } from './design.ts';

const designOf = (options: object) => designSite(embeddedOptionsSchema.parse(options)).clusters[0];

it.each([1, 2, 3, 5, 8])('a site of %i hosts has the hosts and VMs that its dialog announces', (hosts) => {
  for (const sharesNothing of [false, true]) {
    const site = designOf({ hosts, sharesNothing, esxi: true });
    expect(site?.description.hosts).toHaveLength(hosts);
    expect(site?.description.vms).toHaveLength(embeddedVmCount(hosts));
    expect({ hosts: site?.esxi?.hosts.length, vms: site?.esxi?.vms.length }).toEqual(embeddedEsxi);
    expect(designOf({ hosts, sharesNothing, esxi: false })?.esxi).toBeUndefined();
  }
});

it('a site without shared storage has only local disks, and a witness if it has two hosts', () => {
  const [two, three] = [2, 3].map((hosts) => designOf({ hosts, sharesNothing: true })?.description);
  expect(two).toMatchObject({ sharesNothing: true, witness: true });
  expect(two?.vms.every(({ local }) => local)).toBe(true);
  expect(three).toMatchObject({ sharesNothing: true, witness: undefined });
});
