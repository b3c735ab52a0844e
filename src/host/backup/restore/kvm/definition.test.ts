import { describe, expect, it } from 'vitest';
import { parseDomain } from '../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { domain } from '../../testing/domain.ts';
import { changeDefinition } from './definition.ts';

describe('the definition of a restored VM', () => {
  it('has its own name, UUID and disks, and keeps the rest of the old one', () => {
    const xml = changeDefinition(domain, {
      copy: { uuid: '11111111-2222-4333-8444-555555555555', name: 'web & co' },
      disks: new Map([['vda', { path: '/srv/web-vda.qcow2', format: 'qcow2' }]]),
      nvramPath: '/var/lib/libvirt/qemu/nvram/new_VARS.fd',
    });
    expect(xml).toContain('<name>web &amp; co</name>');
    expect(xml).toContain('<uuid>11111111-2222-4333-8444-555555555555</uuid>');
    expect(xml).toContain('<nvram template="/t">/var/lib/libvirt/qemu/nvram/new_VARS.fd</nvram>');
    expect(xml).toContain('<driver name="qemu" type="qcow2" cache="none"/>');
    expect(xml).toContain('<source file="/srv/web-vda.qcow2"/>');
    expect(xml).toContain('<source file="/srv/a &amp; b.qcow2"/>');
    expect(xml).toContain('<source file="/srv/debian.iso"/>');
    expect(xml).not.toContain('52:54:00');
    expect(xml).not.toContain('/dev/vg/web');
  });

  it('makes the VM wait for a disk that its host serves, unless that is only for a test', () => {
    const below = { socket: '/run/restore-points.sock', name: 'ssh://nas/r/VM/POINT/vda.1' };
    const disks = new Map([['vda', { path: '/srv/web.qcow2', format: 'qcow2', below }]]);
    const xml = changeDefinition(domain, { disks, nvramPath: '', isPatient: true });
    expect(xml).toContain('error_policy="stop"');
    expect(xml).toContain('<reconnect delay="300"/></source><backingStore/>');
    expect(parseDomain(xml).disks[0]?.below).toEqual([below.name]);
    // libvirt 9.0 refuses `reconnect` when it validates the definition of a test boot.
    expect(changeDefinition(domain, { disks, nvramPath: '' })).not.toMatch(/reconnect|error_policy/);
  });
});
