import { expect, it } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import { writeXml } from '../../../../../util/xml.ts';
import { harmless, offered, type StoredObject } from './harmless.ts';

const network = (inner: string): StoredObject => ({
  kind: 'network',
  name: 'lan',
  xml: `<network><name>lan</name>${inner}</network>`,
});
const pool = (path: string, type = 'dir', inner = ''): StoredObject => ({
  kind: 'pool',
  name: 'data',
  xml: `<pool type='${type}'><name>data</name>${inner}<target><path>${path}</path><permissions><mode>0777</mode></permissions></target></pool>`,
});

it('leaves out what could run a program or give files away, and says so', () => {
  const lan = network(
    "<ip address='10.0.0.1' prefix='24'><tftp root='/etc'/></ip><x:options xmlns:x='x'/><options xmlns='x'/><dns xmlns='x'/>",
  );
  expect(writeXml(harmless(lan).root)).toBe(
    '<network><name>lan</name><ip address="10.0.0.1" prefix="24"/><dns/></network>',
  );
  expect(offered(lan).summary).toBe(
    'isolated, ip 10.0.0.1/24, without its <x:options>, without its <options>, without its <tftp>',
  );
  const nas = pool('/srv/nas', 'netfs', "<source><host name='nas'/><auth/></source><fs:mount_opts/>");
  expect(writeXml(harmless(nas).root)).not.toMatch(/auth|mount_opts|0777/);
  expect(offered(nas)).toMatchObject({
    isProposed: false,
    summary: expect.stringContaining('netfs, host nas, path /srv/nas'),
  });
});

it.each([
  network("<domain name='a&#10;dhcp-script=/bin/true'/>"),
  network('<name>default</name>'),
  { ...network(''), name: 'other' },
  network('<unclosed>'),
  ...[
    '/',
    '/etc/cron.d',
    '//etc',
    '/srv/../etc',
    '/home/a/.ssh',
    '/var/lib',
    '/var/lib/minime',
    'here',
    '',
  ].map((path) => pool(path)),
])('refuses $xml', (stored) => {
  expect(() => harmless(stored)).toThrow(MinimeError);
  expect(offered(stored).isProposed).toBe(false);
});

it.each(['/var/lib/libvirt/images', '/srv/vms/', '/home/a/VMs', '/library', '/var/vms'])(
  'proposes a pool in %s',
  (path) => {
    expect(offered(pool(path)).isProposed).toBe(true);
  },
);
