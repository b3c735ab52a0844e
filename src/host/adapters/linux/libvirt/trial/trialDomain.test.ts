import { describe, expect, it } from 'vitest';
import { attribute, child, children, parseXml, text } from '../../../../../util/xml.ts';
import { cpuShares, trialDomain } from './trialDomain.ts';

const places = {
  uuid: '6d696e69-6d65-4a00-8a00-aabbccddeeff',
  name: 'minime-trial-1',
  disk: (index: number) => `/run/trial/disk-${index}`,
  nvram: '/run/trial/nvram',
  ownCardNetworks: new Set(['sriov']),
};

const xml = (inside: string, devices = ''): string => `<domain type='kvm' id='7'>
  <name>ledger</name><uuid>3c0de5a1-7b42-4f19-9d06-51ab2ce87f30</uuid>
  <memory unit='GiB'>8</memory><vcpu>2</vcpu>${inside}
  <devices>${devices}</devices></domain>`;
const tried = (inside: string, devices = '') => {
  const trial = trialDomain(xml(inside, devices), places);
  const domain = parseXml(trial.xml, 'domain');
  return { ...trial, domain, devices: child(domain, 'devices') };
};

describe('the domain for a trial', () => {
  it('is another VM with the same requirements, but small', () => {
    const { domain } = tried("<os><type arch='x86_64' machine='pc-q35-7.2'>hvm</type></os>");
    expect([text(child(domain, 'name')), text(child(domain, 'uuid')), attribute(domain, 'id')]).toEqual([
      places.name,
      places.uuid,
      '',
    ]);
    expect(attribute(child(child(domain, 'os'), 'type'), 'machine')).toBe('pc-q35-7.2');
    expect(text(child(domain, 'memory'))).toBe(String(256 * 1024));
  });

  it('gets little of the CPU, unless the host cannot limit it', () => {
    const own = "<cputune><shares>2048</shares><vcpupin vcpu='0' cpuset='1'/></cputune>";
    const limited = parseXml(trialDomain(xml(own), { ...places, shares: 20 }).xml, 'domain');
    const tuned = child(limited, 'cputune');
    expect([text(child(tuned, 'shares')), attribute(child(tuned, 'vcpupin'), 'cpuset')]).toEqual(['20', '1']);
    const { domain } = tried(own);
    expect(text(child(child(domain, 'cputune'), 'shares'))).toBe('2048');
    expect([cpuShares(true), cpuShares(false)]).toEqual([20, 205]);
  });

  it('is small with NUMA cells and memory modules too', () => {
    const { domain, devices } = tried(
      `<maxMemory slots='4' unit='GiB'>64</maxMemory><memoryBacking><hugepages/></memoryBacking>
       <cpu><numa><cell id='0' cpus='0-1' memory='16' unit='GiB'/></numa></cpu>`,
      "<memory model='dimm'><target><size unit='GiB'>16</size><node>0</node></target></memory>",
    );
    const cell = child(child(child(domain, 'cpu'), 'numa'), 'cell');
    expect(attribute(cell, 'memory')).toBe('65536');
    expect([child(domain, 'maxMemory'), child(devices, 'memory')]).toEqual([undefined, undefined]);
  });

  it('contains no disk, medium, secret or layer of the VM', () => {
    const { xml: written, disks } = tried(
      '',
      `<disk type='network' device='disk'><driver name='qemu' type='qcow2' cache='none' io='native' iothread='1'/>
         <auth username='vms'><secret type='ceph' uuid='9a51e0c7-36bd-4d0e-8f72-c4b6a1d93e05'/></auth>
         <source protocol='rbd' name='vms/ledger'/><target dev='vda' bus='virtio'/></disk>
       <disk type='file' device='cdrom'><source file='/iso/setup.iso'/><target dev='sda' bus='sata'/><readonly/></disk>
       <disk type='block' device='lun' sgio='unfiltered'><source dev='/dev/vms/data'/>
         <backingStore type='file'><source file='/nfs/base.qcow2'/></backingStore><target dev='sdb' bus='scsi'/></disk>`,
    );
    expect(disks).toEqual(['/run/trial/disk-0', '/run/trial/disk-2']);
    expect(written).not.toMatch(/rbd|9a51e0c7|setup\.iso|\/dev\/vms|base\.qcow2|sgio/);
    expect(written).toContain('iothread="1"');
  });

  it('has its network cables unplugged, and other MAC addresses', () => {
    const { devices, leftOut } = tried(
      '',
      `<interface type='bridge'><mac address='52:54:00:a5:03:94'/><source bridge='vmbr0'/>
         <virtualport type='openvswitch'><parameters interfaceid='09b11c53-8b5c-4eeb-8f00-d84eaa0aaa4f'/></virtualport>
         <target dev='web0'/></interface>
       <interface type='vhostuser'><source type='unix' path='/run/vhost.sock' mode='client'/></interface>`,
    );
    const [nic, ...others] = children(devices, 'interface');
    expect(others).toEqual([]);
    expect(attribute(child(nic, 'link'), 'state')).toBe('down');
    expect([child(nic, 'mac'), child(nic, 'target')]).toEqual([undefined, undefined]);
    expect(children(child(nic, 'virtualport'), 'parameters')).toEqual([]);
    expect(attribute(child(nic, 'source'), 'bridge')).toBe('vmbr0');
    expect(leftOut).toEqual(['network interfaces of a kind that cannot be tried']);
  });

  it('takes no device that a VM has for itself', () => {
    const { devices, leftOut } = tried(
      '',
      `<interface type='hostdev'><source><address type='pci' domain='0x0000' bus='0x03'/></source></interface>
       <interface type='network'><source network='sriov'/></interface>
       <interface type='direct'><source dev='eth1' mode='passthrough'/></interface>
       <hostdev mode='subsystem' type='pci'><source><address domain='0x0000' bus='0x03'/></source></hostdev>`,
    );
    expect([children(devices, 'interface'), children(devices, 'hostdev'), leftOut]).toEqual([[], [], []]);
  });

  it('leaves the files for booting a kernel alone', () => {
    const { xml: written } = tried(
      '<os><type>hvm</type><kernel>/srv/k</kernel><initrd>/srv/i</initrd><cmdline>quiet</cmdline></os>',
    );
    expect(written).not.toMatch(/srv|quiet/);
  });

  it('opens no port, file or socket of the host, and uses none of its devices', () => {
    const { xml: written, leftOut } = tried(
      `<sysinfo type='smbios'><system><entry name='uuid'>3c0de5a1-7b42-4f19-9d06-51ab2ce87f30</entry>
         <entry name='serial'>S1</entry></system></sysinfo>
       <qemu:commandline xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'><qemu:arg value='/etc/shadow'/></qemu:commandline>`,
      `<serial type='tcp'><source mode='bind' host='0.0.0.0' service='4555'/><target port='0'/></serial>
       <serial type='file'><source path='/var/log/guest.log'/><log file='/var/log/more.log'/><target port='1'/></serial>
       <channel type='unix'><source mode='bind' path='/run/agent.sock'/><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
       <graphics type='vnc' port='5901' listen='0.0.0.0' passwd='secret'><listen type='address' address='0.0.0.0'/></graphics>
       <hostdev mode='subsystem' type='pci'><source><address domain='0x0000' bus='0x03'/></source></hostdev>
       <shmem name='shared'/><input type='evdev'><source dev='/dev/input/event1'/></input>`,
    );
    expect(written).not.toMatch(
      /4555|guest\.log|more\.log|agent\.sock|5901|secret|0\.0\.0\.0|hostdev|shmem|evdev|shadow|3c0de5a1/,
    );
    expect(written).toContain('S1');
    expect(leftOut).toEqual(['shared memory', 'options for QEMU itself']);
  });

  it('has its own UEFI variables in either form, from the same template', () => {
    for (const nvram of [
      "<nvram template='/usr/share/OVMF/OVMF_VARS_4M.ms.fd'>/var/lib/libvirt/qemu/nvram/ledger_VARS.fd</nvram>",
      "<nvram template='/usr/share/OVMF/OVMF_VARS_4M.ms.fd' type='file'><source file='/var/lib/libvirt/qemu/nvram/ledger_VARS.fd'/></nvram>",
    ]) {
      const { domain, hasNvram, xml: written } = tried(`<os><type>hvm</type>${nvram}</os>`);
      const given = child(child(domain, 'os'), 'nvram');
      expect([hasNvram, text(given), attribute(given, 'template')]).toEqual([
        true,
        places.nvram,
        '/usr/share/OVMF/OVMF_VARS_4M.ms.fd',
      ]);
      expect(written).not.toContain('ledger_VARS');
    }
  });

  it.each([
    ['<hugepages/>', '65536'],
    ["<hugepages><page size='1' unit='GiB'/></hugepages>", '1048576'],
  ])('uses few huge pages, and locks no memory: %s', (pages, kib) => {
    const { domain } = tried(
      `<memoryBacking>${pages}<locked/><allocation mode='immediate'/></memoryBacking>`,
    );
    expect(text(child(domain, 'memory'))).toBe(kib);
    const backing = child(domain, 'memoryBacking');
    expect(child(backing, 'hugepages')).toBeDefined();
    expect([child(backing, 'locked'), child(backing, 'allocation')]).toEqual([undefined, undefined]);
  });
});
