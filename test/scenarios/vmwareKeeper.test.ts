import { describe, expect, it } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { powerOn } from '../../src/embedded/esxi/power.ts';
import { setAutostart } from '../../src/embedded/esxi/settings.ts';
import { vmIn, withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { recordRestart } from '../../src/host/cluster/vmware-access/restarts.ts';
import { actOnVmware } from '../../src/host/vmware/actions.ts';
import { confirmOff, planStop, protect } from '../../src/host/vmware/failover/admin.ts';
import { giveCommand } from '../../src/host/vmware/failover/commands.ts';
import { web, withSite } from '../esxi-disasters/withSite.ts';

const uuids = [uuidOf('web')];

describe('a VM that goes off on a host that is well', () => {
  it('is restarted after a crash, with pauses, as often as the policy allows, whoever is the keeper', () =>
    withSite({}, async ({ esxi, keepers, wait, mails, problems }) => {
      for (const pauseS of [0, 15, 60]) {
        esxi.crashVm('web');
        await wait(pauseS);
        expect(esxi.runsOn('web')).toEqual([]);
        await wait(15);
        expect(esxi.runsOn('web')).toEqual(['e1']);
        expect(keepers.mails.at(-1)?.text).toContain('web: It had crashed.');
      }
      keepers.kill();
      esxi.crashVm('web');
      keepers.start('n2');
      await wait(300);
      expect([esxi.runsOn('web'), problems()]).toEqual([[], ['vmware-vms-down']]);
      expect(mails()).toContain('It has crashed 4 times within an hour');
      await giveCommand(keepers.admin, { kind: 'try-again', uuids });
      await wait(10);
      esxi.crashVm('web');
      await wait(15);
      expect([esxi.runsOn('web'), problems()]).toEqual([['e1'], []]);
    }));

  it.each(['shutDownVm', 'powerOffVm'] as const)('stays off without a word after %s', (end) =>
    withSite({}, async ({ esxi, wait, mails, problems }) => {
      esxi[end]('web');
      await wait(60);
      expect([esxi.runsOn('web'), mails(), problems()]).toEqual([[], '', []]);
    }),
  );

  it.each([
    ['powerOffVm', { marksPowerOff: false }, 'It has crashed, or was powered off'],
    ['crashVm', { marksPowerOff: false }, 'It has crashed, or was powered off'],
    ['crashVm', { marksCleanShutdown: false }, 'does not say whether it was shut down'],
  ] as const)('is only reported after %s with %o, even if its host then dies', (end, switches, text) =>
    withSite({ switches }, async ({ esxi, keepers, wait, mails, problems }) => {
      esxi[end]('web');
      await wait(10);
      expect([mails(), problems()]).toEqual([expect.stringContaining(text), ['vmware-vms-down']]);
      esxi.cutPower('e1');
      await wait(90);
      expect(esxi.runsOn('web')).toEqual([]);
      await giveCommand(keepers.admin, { kind: 'try-again', uuids });
      await wait(30);
      expect(esxi.runsOn('web')).toEqual(['e2']);
    }),
  );

  it('is reported if its .vmx cannot be read, until an admin leaves it off', () =>
    withSite({}, async ({ esxi, keepers, wait, mails, problems }) => {
      esxi.set('e1', { sshOn: false });
      esxi.crashVm('web');
      await wait(50);
      expect(mails()).toContain('cannot read on e1 whether it was shut down');
      esxi.set('e1', { sshOn: true });
      await giveCommand(keepers.admin, { kind: 'leave-off', uuids });
      await wait(20);
      expect([esxi.runsOn('web'), problems()]).toEqual([[], []]);
    }));

  it.each([
    ['crashVm', {}, ['e1'], []],
    ['powerOffVm', {}, [], []],
    ['crashVm', { marksPowerOff: false }, [], ['vmware-vms-down']],
  ] as const)('is judged after %s with %o once its .vmx can be read', (end, switches, hosts, left) =>
    withSite({ switches }, async ({ esxi, wait, problems }) => {
      esxi.set('e1', { sshOn: false });
      esxi[end]('web');
      await wait(50);
      esxi.set('e1', { sshOn: true });
      await wait(45);
      expect([esxi.runsOn('web'), problems().filter((id) => id === 'vmware-vms-down')]).toEqual([
        hosts,
        left,
      ]);
    }),
  );

  it('is not reported if it was forced off through Minime', () =>
    withSite({ switches: { marksPowerOff: false } }, async ({ esxi, keepers, wait, mails }) => {
      await Promise.all([actOnVmware(keepers.admin, { host: 'e1', uuids, action: 'force-off' }), wait(30)]);
      expect([esxi.runsOn('web'), mails()]).toEqual([[], '']);
    }));
});

it('leaves off a VM that is shut down on its isolated host, although a start of it had failed', () =>
  withSite({ switches: { lockedVmxIsInvalid: false } }, async ({ esxi, wait, mails }) => {
    esxi.set('e2', { failsToStart: ['web'] });
    esxi.set('e1', { connected: false });
    await wait(40);
    expect(mails()).toContain('its start there failed');
    esxi.shutDownVm('web', 'e1');
    esxi.set('e2', { failsToStart: [] });
    await wait(120);
    expect(esxi.runsOn('web')).toEqual([]);
  }));

it('keeps the order of the tiers when locks lapse only after their first tries', () => {
  const names = ['db', 'app', 'web'];
  const tiers = names.map((name) => ({
    name,
    vms: [uuidOf(name)],
    readiness: { kind: 'delay' as const, seconds: 12 },
  }));
  const site = { vms: names.map((name) => ({ name, host: 'e1' })), policy: { ...initialPolicy, tiers } };
  return withSite({ ...site, switches: { lockedVmxIsInvalid: false } }, async ({ esxi, wait }) => {
    esxi.set('e1', { connected: false });
    // Between the retries of the first tier and of the second.
    await wait(66);
    esxi.cutPower('e1');
    await wait(180);
    expect(esxi.record.starts.flatMap(({ vm, host }) => (host === 'e2' ? vm : []))).toEqual(names);
  });
});

it('fences a host for a VM without locks, although the .vmx of another is damaged', () => {
  const vms = [
    { ...web, settings: { 'disk.locking': 'FALSE' } },
    { name: 'db', host: 'e1' },
  ];
  return withSite({ vms, boards: ['e1'] }, async ({ esxi, wait, mails }) => {
    const file = esxi.datastore('shared').files.get(esxi.registrations('db')[0]?.vmx ?? '');
    Object.assign(file ?? {}, { bytes: Buffer.alloc(0) });
    esxi.setStorage('e1', false);
    esxi.set('e1', { connected: false });
    await wait(380);
    expect([esxi.host('e1').power, esxi.runsOn('web')]).toEqual(['off', ['e2']]);
    expect(mails()).toContain('Its .vmx is damaged');
  });
});

describe('findings', () => {
  it('call a single Linux host a single point of failure, without a mail', () =>
    withSite({ linux: ['n1'] }, async ({ keepers, mails }) => {
      expect([keepers.problems, mails()]).toMatchObject([[{ id: 'vmware-keeper-alone', host: 'n1' }], '']);
    }));

  it('are mailed again when a second copy begins to run', () =>
    withSite({ vms: [{ ...web, running: false }] }, async ({ esxi, keepers, wait, mails }) => {
      keepers.runningOnKvm.push(uuidOf('web'));
      await wait(140);
      expect(keepers.mails).toHaveLength(1);
      for (const vm of esxi.registrations('web')) powerOn(esxi, vm, 'admin');
      await wait(15);
      expect(mails()).toContain('and runs on e1');
    }));

  it('say that the keeper is a VM on a protected host', () =>
    withSite({}, async ({ keepers, wait, mails, problems }) => {
      expect(problems()).toEqual([]);
      keepers.kill();
      keepers.dmiUuid = uuidOf('web');
      keepers.start('n2');
      await wait(5);
      expect(keepers.problems).toMatchObject([{ id: 'vmware-keeper-inside', host: 'e1' }]);
      expect(mails()).toContain('n2 is a VM on e1');
    }));

  it('say that a VM without locks runs twice after a wrong word, and end neither copy', () =>
    withSite(
      { vms: [{ ...web, settings: { 'disk.locking': 'FALSE' } }] },
      async ({ esxi, keepers, wait, mails, problems }) => {
        esxi.set('e1', { connected: false });
        await wait(40);
        await Promise.all([confirmOff(keepers.admin, { target: 'e1' }), wait(20)]);
        esxi.set('e1', { connected: true });
        await wait(40);
        expect([esxi.runsOn('web'), problems()]).toEqual([['e1', 'e2'], ['vmware-vm-twice']]);
        expect(mails()).toContain('web runs on both e1 and e2');
        esxi.shutDownVm('web', 'e1');
        await wait(30);
        expect([esxi.registrations('web').map(({ host }) => host.name), problems()]).toEqual([['e2'], []]);
      },
    ));
});

describe('a failover that does not end', () => {
  it('is reported if the new host loses its storage as the VM starts', () =>
    withSite({}, async ({ esxi, wait, mails, problems }) => {
      esxi.cutPower('e1');
      while (esxi.runsOn('web').includes('e2') === false) await wait(0.01);
      esxi.setStorage('e2', false);
      await wait(30);
      expect(mails()).toContain('web is down. e2 has lost its storage');
      expect(problems()).toContain('vmware-vms-down');
    }));

  it('is reported whatever it waits for', () => {
    const tiers = [
      { name: 'Slow', vms: [uuidOf('db')], readiness: { kind: 'delay', seconds: 1800 } },
      { name: 'Last', vms: uuids, readiness: { kind: 'started' } },
    ];
    const policy = { ...initialPolicy, tiers };
    return withSite({ policy, vms: [web, { name: 'db', host: 'e1' }] }, async ({ esxi, wait, mails }) => {
      esxi.cutPower('e1');
      await wait(1000);
      expect(mails()).toContain('web is down. It has not started on e2 within 15 minutes');
    });
  });
});

it('logs each change of phase with its reason', () =>
  withSite({}, async ({ esxi, wait, log }) => {
    esxi.cutPower('e1');
    await wait(70);
    expect(log.filter((line) => line.includes(' -> ')).map((line) => line.trim())).toEqual([
      'n1: web: lost -> to-plan: e1 does not answer',
      'n1: web: to-plan -> starting: on e2',
      'n1: web: starting -> running: it runs on e2',
    ]);
  }));

it('reports a start that outlasts the timeout of the policy, and goes on with the next tier', () => {
  const tiers = ['db', 'web'].map((name) => ({
    name,
    vms: [uuidOf(name)],
    readiness: { kind: 'started' as const },
  }));
  const policy = { ...initialPolicy, tiers, failover: { ...initialPolicy.failover, startTimeoutS: 10 } };
  return withSite({ policy, vms: [web, { name: 'db', host: 'e1' }] }, async ({ esxi, wait, mails }) => {
    esxi.timing.powerOnMs = 200_000;
    esxi.cutPower('e1');
    await wait(150);
    for (const name of ['db', 'web'])
      expect(mails()).toContain(`${name} is down. Its start on e2 has not ended within 40 s`);
    await wait(200);
    expect([esxi.runsOn('db'), esxi.runsOn('web')]).toEqual([['e2'], ['e2']]);
  });
});

it('does not fence an isolated host once a stop of it is planned', () =>
  withSite(
    { vms: [{ ...web, settings: { 'disk.locking': 'FALSE' } }], boards: ['e1'] },
    async ({ esxi, keepers, wait }) => {
      esxi.set('e1', { connected: false });
      await wait(200);
      await Promise.all([planStop(keepers.admin, { name: 'e1', stopped: true }), wait(300)]);
      expect(esxi.runsOn('web')).toEqual(['e1']);
    },
  ));

it('fails over a VM that Minime had shut down in order to restart it, which does not prove its host dead', () =>
  withSite({ boards: ['e1'] }, async ({ esxi, keepers, wait }) => {
    const vm = vmIn(esxi.state('e1'), { uuid: uuidOf('web') }, 'e1');
    await Promise.all([withHost(keepers.admin, 'e1', (reached) => recordRestart(reached, vm)), wait(5)]);
    esxi.shutDownVm('web');
    esxi.set('e1', { connected: false });
    await wait(70);
    expect([esxi.runsOn('web'), esxi.host('e1').power]).toEqual([['e2'], 'on']);
  }));

describe('autostart', () => {
  const autostartEntry = {
    startOrder: 1,
    startDelay: 45,
    stopAction: 'guestShutdown',
    stopDelay: 600,
    waitForHeartbeat: 'yes',
  };

  it.each([{}, { 'disk.locking': 'FALSE' }] as Record<string, string>[])(
    'follows a VM with %o whole',
    (settings) =>
      withSite({ vms: [{ ...web, settings }], boards: ['e1'] }, async ({ esxi, keepers, wait }) => {
        for (const vm of esxi.registrations('web')) setAutostart(esxi, vm, true, autostartEntry);
        await wait(20);
        esxi.cutPower('e1');
        await wait(80);
        expect(esxi.state('e2').vms).toMatchObject([
          { autostart: !('disk.locking' in settings), autostartEntry },
        ]);
        await Promise.all([protect(keepers.admin, { hosts: [] }), wait(20)]);
        expect(esxi.state('e2').vms).toMatchObject([{ autostart: true, autostartEntry }]);
      }),
  );

  it('that cannot be switched off is reported', () =>
    withSite({ vms: [{ ...web, settings: { 'disk.locking': 'FALSE' } }] }, async ({ esxi, wait, mails }) => {
      esxi.set('e1', { sshOn: false });
      for (const vm of esxi.registrations('web')) setAutostart(esxi, vm, true);
      await wait(150);
      expect(mails()).toContain('cannot switch the autostart of web off on e1');
    }));
});
