import { describe, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { writeAtomically } from '../../src/host/util/atomicFile.ts';
import { mkdir, readFile, rm } from '../../src/host/util/files.ts';
import { journalFile } from '../esxi-disasters/keepers.ts';
import { web, withSite } from '../esxi-disasters/withSite.ts';

const db = { name: 'db', host: 'e1', settings: { 'disk.locking': 'FALSE' } };

describe('against a second copy, a keeper', () => {
  it('neither registers, starts nor fences without quorum', () =>
    withSite({ vms: [web, db], boards: ['e1'] }, async ({ esxi, keepers, wait }) => {
      keepers.isQuorate = false;
      esxi.setStorage('e1', false);
      esxi.set('e1', { connected: false });
      await wait(420);
      expect([esxi.state('e2').vms, esxi.host('e1').power]).toEqual([[], 'on']);
      keepers.isQuorate = true;
      await wait(90);
      expect([esxi.runsOn('web'), esxi.runsOn('db')]).toEqual([['e2'], ['e2']]);
    }));

  it('starts only VMs with locks while it cannot save its journal', () =>
    withSite({ vms: [web, db], boards: ['e1'] }, async ({ esxi, wait, problems }) => {
      await rm(journalFile);
      await mkdir(journalFile);
      esxi.cutPower('e1');
      await wait(120);
      expect([esxi.runsOn('web'), esxi.runsOn('db')]).toEqual([['e2'], []]);
      expect(problems()).toEqual(expect.arrayContaining(['vmware-journal-not-saved', 'vmware-vms-down']));
      await rm(journalFile, { recursive: true });
      await wait(30);
      expect(esxi.runsOn('db')).toEqual(['e2']);
    }));

  it('believes no journal that was tampered with, and begins from what the hosts last said', () =>
    withSite({}, async ({ esxi, keepers, wait, log }) => {
      keepers.kill();
      const text = await readFile(journalFile, 'utf8');
      await writeAtomically(journalFile, text.replaceAll('web.vmx', 'other.vmx'));
      esxi.cutPower('e1');
      keepers.start('n2');
      await wait(90);
      expect(log.join()).toContain('cannot use the journal');
      expect(esxi.state('e2').vms).toMatchObject([{ name: 'web', power: 'on' }]);
    }));

  it('that has lost its journal starts no VM without locks while any host that may run it is silent', () => {
    const hosts = [{ name: 'e1' }, { name: 'e2', memory: 64 }, { name: 'e3' }];
    return withSite({ hosts, vms: [db], boards: ['e1'] }, async ({ esxi, keepers, wait, mails }) => {
      esxi.cutPower('e1');
      for (let step = 0; step < 9000 && esxi.runsOn('db').length === 0; step++) await wait(0.01);
      keepers.kill();
      esxi.set('e2', { connected: false });
      await writeAtomically(journalFile, 'damaged');
      keepers.start('n2');
      await wait(180);
      expect(esxi.runsOn('db')).toEqual(['e2']);
      expect(mails()).toContain('nothing proves that e2 is off');
    });
  });

  it('does not start a VM of which a copy runs on another ESXi host', () =>
    withSite({}, async ({ esxi, wait, mails }) => {
      esxi.cutPower('e1');
      esxi.add({ vms: [{ name: 'restored', host: 'e2', uuid: uuidOf('web') }] });
      await wait(90);
      expect(esxi.runsOn('web')).toEqual([]);
      expect(mails()).toContain('Another VM with its UUID runs on e2');
    }));

  it('does not start a VM of which a copy runs on KVM', () =>
    withSite({}, async ({ esxi, keepers, wait, problems }) => {
      esxi.cutPower('e1');
      keepers.runningOnKvm.push(uuidOf('web'));
      await wait(90);
      expect([esxi.state('e2').vms, problems()]).toEqual([[], ['vmware-host-silent']]);
    }));

  it.each([
    ['web', 'on'],
    ['elsewhere', 'off'],
  ])('that is the machine "%s" leaves the isolated host of web %s', (machine, power) =>
    withSite({ boards: ['e1'] }, async ({ esxi, keepers, wait }) => {
      keepers.kill();
      keepers.dmiUuid = uuidOf(machine);
      keepers.start('n2');
      await wait(5);
      esxi.setStorage('e1', false);
      esxi.set('e1', { connected: false });
      await wait(420);
      expect(esxi.host('e1').power).toBe(power);
    }),
  );
});
