import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Runner } from '../../../ports/runner.ts';
import { LinuxUplinks } from './linuxUplinks.ts';

/** The files of a device in /sys/class/net. */
type Device = Record<string, string>;

const above = (...lower: string[]): Device => Object.fromEntries(lower.map((name) => [`lower_${name}`, '']));
const card = (carrier: 0 | 1): Device => ({ device: '', carrier: String(carrier) });
/** A bridge has a carrier as long as a VM runs on it. */
const bridge = (...ports: string[]): Device => ({ bridge: '', ...above('vnet0', ...ports) });
const veth: Device = { iflink: '9' };

function deadCards(network: string, devices: Record<string, Device>): Promise<string[] | undefined> {
  const folder = mkdtempSync(join(tmpdir(), 'minime-net-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const usual = { flags: '0x1003', carrier: '1', ifindex: '2', iflink: '2', uevent: '' };
  for (const [name, files] of Object.entries({ vnet0: { tun_flags: '0x1002' }, ...devices })) {
    mkdirSync(join(folder, name));
    for (const [file, text] of Object.entries({ ...usual, ...files }))
      writeFileSync(join(folder, name, file), `${text}\n`);
  }
  for (const mode of ['bridge', 'nat'])
    writeFileSync(join(folder, `${mode}.xml`), `<forward mode='${mode}'/><bridge name='br0'/>`);
  const ports = Object.keys(devices).filter((name) => name !== 'ovs0');
  const run: Runner['run'] = async (argv) => {
    const lines = argv.includes('list-ifaces') ? ['vnet0', ...ports] : ['ovs0'];
    return { code: 0, stdout: lines.join('\n'), stderr: '' };
  };
  return new LinuxUplinks({ run }, { devices: folder, networks: folder }).deadCards(network);
}

const bonded = (first: 0 | 1): Record<string, Device> => ({
  br0: bridge('bond0.7'),
  'bond0.7': above('bond0'),
  bond0: above('eno1', 'eno2'),
  eno1: card(first),
  eno2: card(0),
});
const unplugged = { br0: bridge('eno1'), eno1: card(0) };

it.each<[string, string, Record<string, Device>, string[]]>([
  ['a bridge whose card is unplugged', 'bridge br0', unplugged, ['eno1']],
  ['one whose card is switched off', 'bridge br0', { ...unplugged, eno1: { flags: '0x1002' } }, ['eno1']],
  [
    'one that also has a container',
    'bridge br0',
    { ...unplugged, br0: bridge('eno1', 'v'), v: veth },
    ['eno1'],
  ],
  ['a VLAN on a bond without a link', 'bridge br0', bonded(0), ['eno1', 'eno2']],
  ['the card of a macvtap', 'card eno1', unplugged, ['eno1']],
  ['a network of libvirt on such a bridge', 'network bridge', unplugged, ['eno1']],
  ['Open vSwitch', 'bridge ovs0', { ovs0: {}, eno1: card(0) }, ['eno1']],
])('finds no carrier for %s', async (_, network, devices, cards) => {
  expect(await deadCards(network, devices)).toEqual(cards);
});

it.each<[string, string, Record<string, Device>]>([
  ['a bond that has one link left', 'bridge br0', bonded(1)],
  ['a bridge with only VMs', 'bridge br0', { br0: bridge() }],
  ['a bridge that is missing', 'bridge br1', {}],
  ['a network with NAT', 'network nat', unplugged],
])('has no objection to %s', async (_, network, devices) => {
  expect(await deadCards(network, devices)).toBeUndefined();
});
