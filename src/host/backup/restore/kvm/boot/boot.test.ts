import { describe, expect, it } from 'vitest';
import { domainOf } from '../../../../../vmware/domain.ts';
import { sampleMachine } from '../../../../../vmware/testing/sampleVmx.ts';
import { parseDomain } from '../../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { domain } from '../../../testing/domain.ts';
import { emulatedDomain, isolatedDomain, needsKvm } from './isolatedDomain.ts';
import { asEmulated, hasLoginPrompt, verdictOf } from './verdict.ts';

describe('a VM in a test boot', () => {
  const own = { uuid: '6d696e69-6d65-4a00-8a00-aabbccddeeff', name: 'minime-trial-1' };
  const outside = `
    <hostdev mode='subsystem' type='pci'><source><address bus='0x03'/></source></hostdev>
    <filesystem type='mount'><source dir='/srv/data'/><target dir='data'/></filesystem>
    <serial type='tcp'><source host='0.0.0.0' service='4555'/></serial>
    <channel type='unix'><source path='/run/other.sock'/><target name='org.qemu.guest_agent.0'/></channel>
    <tpm model='tpm-crb'><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>
    <input type='evdev'><source dev='/dev/input/event1'/></input></devices>
    <memoryBacking><hugepages/></memoryBacking><on_reboot>restart</on_reboot>
    <sysinfo type='smbios'><system><entry name='serial'>S1</entry><entry name='uuid'>6f2d3c1a</entry></system></sysinfo>`;
  const serialPath = '/run/boot/serial.log';
  const disks = new Set(['vda']);
  const xml = isolatedDomain(domain.replace('</devices>', outside), { ...own, disks, serialPath });

  it('has its disks, and nothing that connects it to other machines', () => {
    expect(parseDomain(xml)).toMatchObject({
      ...own,
      nics: [],
      files: [],
      hostDevices: [],
      tpm: 'none',
      disks: [{ target: 'vda' }],
    });
    expect(xml).not.toMatch(
      /srv\/data|4555|other\.sock|\/dev\/(tpm|input)|hugepages|debian\.iso|6f2d3c1a|52:54/,
    );
    expect(xml).toContain('S1');
    expect(xml).toContain('<on_reboot>destroy</on_reboot>');
  });

  it('keeps the cards of a VMware guest as it knows them, without a ROM, and with cables that lead nowhere', () => {
    const networks = { 'VM Network': { kind: 'bridge', name: 'br0' } } as const;
    const { xml: whole } = domainOf(sampleMachine(), { networks, pathOf: () => '/a', format: 'raw' });
    const kept = emulatedDomain(isolatedDomain(whole, { ...own, disks, serialPath, deadEnd: 4000 }));
    expect(kept).not.toContain('br0');
    expect(kept).toMatch(
      /"client"><mac address="00:50:56:aa:bb:01".*"127.0.0.1" port="4000"\/><rom enabled="no"/,
    );
    expect(kept).toMatch(/xmlns:qemu=.*name="slot" type="unsigned" value="192"/);
  });

  it('has a channel for its guest agent, and a serial port for its login prompt', () => {
    expect(xml).toContain('<target type="virtio" name="org.qemu.guest_agent.0"/></channel>');
    expect(xml).toContain(`<serial type="file"><source path="${serialPath}"/>`);
    for (const text of [
      '[  OK  ] Started getty.\r\n\r\ndebian login: ',
      'localhost login: [  12.3] random: done',
    ])
      expect(hasLoginPrompt(text)).toBe(true);
    expect(hasLoginPrompt('systemd-logind[5]: Login Service\r\n')).toBe(false);
  });

  it('runs without KVM where that does not work, and a failure there does not count against the restore point', () => {
    const withKvm = `<domain type='kvm'><name>web</name><cpu mode='host-passthrough'/>
      <features><acpi/><hyperv><relaxed state='on'/></hyperv></features>
      <clock offset='localtime'><timer name='hypervclock' present='yes'/></clock></domain>`;
    const emulated = emulatedDomain(withKvm);
    expect([withKvm, emulated].map(needsKvm)).toEqual([true, false]);
    expect(emulated).not.toMatch(/hyperv|host-passthrough/);
    expect(emulated).toMatch(/<acpi\/>.*offset="localtime".*<cpu mode="maximum"\/>/s);
    expect(asEmulated({ outcome: 'failed', text: '' }).outcome).toBe('unclear');
    expect(asEmulated({ outcome: 'booted', text: '' }).outcome).toBe('booted');
  });

  it('has booted if its agent answers or it asks for a login, and has failed if it stops or its agent stays silent', () => {
    const look = { seconds: 40, isRunning: true, agentAnswers: false, hasPrompt: false, stillSince: 0 };
    expect(verdictOf({ ...look, agentAnswers: true }, false).report?.outcome).toBe('booted');
    expect(verdictOf({ ...look, hasPrompt: true }, true).report?.outcome).toBe('booted');
    expect(verdictOf({ ...look, isRunning: false }, true).report?.outcome).toBe('failed');
    expect(verdictOf({ ...look, isActive: true }, false).report?.outcome).toBe('booted');
    expect(verdictOf(look, false).report).toBeUndefined();
    expect(verdictOf({ ...look, seconds: 70 }, false).report?.outcome).toBe('unclear');
    expect(verdictOf({ ...look, seconds: 70, stillSince: 65 }, false).report).toBeUndefined();
    expect(verdictOf({ ...look, seconds: 70 }, true).report).toBeUndefined();
    expect(verdictOf({ ...look, seconds: 600 }, true).report?.outcome).toBe('failed');
  });
});
