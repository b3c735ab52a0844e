import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';
import {
  addReplicated,
  bootIds,
  lastTick,
  running,
  saveJournals,
  switchOn,
  untilOff,
  untilRunning,
} from './routine/routineSite.ts';
import { Ups } from './routine/ups.ts';

const all = ['n1', 'n2', 'n3'];
/** SBD has reset a host by then if it is going to: the lab's slowest took 14 s from the loss of quorum. */
const resetMs = 25_000;
const graceS = 30;
const allVotes = /Expected votes: +3[^]*Total votes: +3[^]*1 +Qdevice/;

let site;
let tests = 0;

beforeAll(buildProduct);
beforeEach(({ onTestFailed }) => {
  const [name, since] = [`routine-${++tests}`, Date.now()];
  onTestFailed(() => saveJournals(site, name, since));
});

const tell = async (host, script) => (await site.lab.run(host, ['sh', '-c', `${script} 2>&1`])).stdout;
const problems = async (host) =>
  JSON.parse(await tell(host, 'vmcl status --json --problems 2>/dev/null; true')).problems.map(
    ({ severity, id }) => `${severity} ${id}`,
  );
const errors = async (host) => (await problems(host)).filter((problem) => problem.startsWith('error'));
const history = async () => JSON.parse(await site.sh('n1', 'vmcl status --json')).sections.history;
const failovers = async () => (await history()).failovers.filter(({ kind }) => kind === 'failover');
const lossesSince = async (since) =>
  (await history()).events.filter(({ kind, at }) => kind === 'host-lost' && at >= since);
const untilVotes = (host, pattern) =>
  waitUntil(`the votes of ${host} match ${pattern}`, async () =>
    pattern.test(await tell(host, 'corosync-quorumtool -s')),
  );
const witnessService = (verb) => site.sh('n3', `systemctl ${verb} corosync-qnetd`);
const untilWitness = (host, state) =>
  waitUntil(
    `the witness of ${host} is in the state "${state}"`,
    async () => (await errors(host)).includes('error witness-lost') === (state === 'lost'),
  );

describe('the routine of two hosts and a witness', { concurrent: false }, () => {
  const atHome = { n1: 'quick', n2: 'slow' };

  beforeAll(async () => {
    site = await ReplicaSite.open('routine', 'witness');
    await Promise.all([
      addReplicated(site, 'n1', 'quick', 'n2'),
      addReplicated(site, 'n2', 'slow', 'n1', graceS),
    ]);
  });
  afterAll(() => site?.close());

  test('a pause outlasts a network that is down, and ends only when that is back', async () => {
    const [boots, since] = [await bootIds(site), Date.now()];
    await site.sh('n1', 'vmcl ha pause --minutes 30');
    expect([await problems('n2'), await errors('n2')]).toEqual([
      expect.arrayContaining(['warning ha-paused']),
      [],
    ]);
    await site.lab.partition(['n1']);
    await site.lab.cutLink('n3', 0);
    await sleep(resetMs);
    expect(await tell('n1', 'vmcl ha resume')).toContain('stays paused');
    await tell('n1', 'systemctl start pacemaker');
    expect(await tell('n1', 'systemctl is-active corosync sbd pacemaker')).toBe('inactive\n'.repeat(3));
    await site.lab.heal();
    await site.sh('n2', 'vmcl ha resume');
    await site.untilHealthy();
    expect([await bootIds(site), await running(site), await failovers()]).toEqual([
      boots,
      ['quick', 'slow'],
      [],
    ]);
    expect(await lossesSince(since)).toEqual([]);
  });

  test('a plain poweroff of all machines lets a slow guest finish, and resets no host', async () => {
    const before = lastTick(site, 'n2', 'slow');
    await Promise.all(all.map((host) => tell(host, 'systemctl poweroff').catch(() => '')));
    await untilOff(site, all);
    expect(lastTick(site, 'n2', 'slow') - before).toBeGreaterThanOrEqual(graceS - 3);
    await switchOn(site, all);
    await untilRunning(site, atHome);
    await site.untilHealthy();
    expect(await failovers()).toEqual([]);
  });

  test('NUT stops the site, and cuts the power only after the hosts are off', async () => {
    const ups = await Ups.attach(site.lab, 'n3', site.hosts, 120);
    const [before, since] = [lastTick(site, 'n2', 'slow'), Date.now()];
    await ups.runLow();
    expect((await untilOff(site, all)).at(-1)).toBe('n3');
    expect(lastTick(site, 'n2', 'slow') - before).toBeGreaterThanOrEqual(graceS - 3);
    await switchOn(site, all);
    await untilRunning(site, atHome);
    await site.untilHealthy();
    expect([await failovers(), await lossesSince(since)]).toEqual([[], []]);
  });

  test('the survivor goes on without the witness, and with it after a boot', async () => {
    await site.untilReplicated('n1', 'quick');
    await site.lab.kill('n1');
    await untilRunning(site, { n2: 'quick slow' });
    await waitUntil('n2 has noted that it is the survivor', async () =>
      (await tell('n2', 'cat /var/lib/minime/survivor.json')).includes('n1'),
    );
    const boots = await bootIds(site, ['n2']);
    const errorsOfSilence = async (silenceMs) => {
      await site.lab.cutLink('n3', 0);
      await sleep(silenceMs);
      const found = await errors('n2');
      await site.lab.mendLink('n3', 0);
      await untilWitness('n2', 'votes');
      return found;
    };
    await errorsOfSilence(5000);
    expect(await errorsOfSilence(resetMs)).toContain('error witness-lost');
    await switchOn(site, ['n3']);
    await sleep(resetMs);
    expect([await bootIds(site, ['n2']), await running(site, ['n2'])]).toEqual([boots, ['quick slow']]);
    await switchOn(site, ['n2']);
    await untilRunning(site, { n2: 'quick slow' });
    await site.lab.boot('n1');
    await site.untilHealthy();
    for (const host of site.hosts) await untilVotes(host, allVotes);
    expect([await running(site), await tell('n2', 'ls /var/lib/minime/survivor.json')]).toEqual([
      ['', 'quick slow'],
      expect.stringContaining('No such file'),
    ]);
  });

  test('a host that shuts down while the witness is gone does not reset the other', async () => {
    const boots = await bootIds(site, ['n2']);
    await site.lab.kill('n3');
    await untilWitness('n1', 'lost');
    await tell('n1', 'systemctl poweroff').catch(() => '');
    await untilOff(site, ['n1']);
    await sleep(resetMs);
    expect([await bootIds(site, ['n2']), await running(site, ['n2'])]).toEqual([boots, ['quick slow']]);
    await switchOn(site, ['n1', 'n3']);
    await site.untilHealthy();
    expect([await bootIds(site, ['n2']), await running(site, ['n2'])]).toEqual([boots, ['quick slow']]);
  });

  test.each([
    ['is silent', () => site.lab.cutLink('n3', 0), () => site.lab.mendLink('n3', 0)],
    ['refuses connections', () => witnessService('stop'), () => witnessService('start')],
  ])('the partner returns to a survivor whose witness %s, and no host is reset', async (_, lose, mend) => {
    const boots = await bootIds(site, ['n2']);
    await tell('n1', 'systemctl poweroff').catch(() => '');
    await untilOff(site, ['n1']);
    await lose();
    await untilWitness('n2', 'lost');
    await site.lab.boot('n1');
    await untilVotes('n1', /Nodes: +2[^]*Quorate: +Yes/);
    await sleep(resetMs);
    await mend();
    await site.untilHealthy();
    expect([await bootIds(site, ['n2']), await running(site, ['n2'])]).toEqual([boots, ['quick slow']]);
  });

  test('a partner that is back, but cut off, does not take the vote when the witness restarts', async () => {
    const boots = await bootIds(site, ['n2']);
    await tell('n1', 'systemctl poweroff').catch(() => '');
    await untilOff(site, ['n1']);
    for (const link of [1, 2]) await site.lab.cutLink('n1', link);
    await site.lab.boot('n1');
    await waitUntil('n1 stands back', async () => (await tell('n1', 'ls /run/minime')).includes('unasked'));
    await witnessService('restart');
    await sleep(resetMs);
    expect(await tell('n1', 'echo n2 | vmcl confirm-off n2')).toContain('n2 is not off');
    await site.lab.heal();
    await site.untilHealthy();
    await untilVotes('n1', allVotes);
    expect([await bootIds(site, ['n2']), await running(site, ['n2'])]).toEqual([boots, ['quick slow']]);
  });

  test('without its partner and the witness, a host goes on when an admin confirms, and all votes return with them', async () => {
    await site.lab.kill(...all);
    await site.lab.boot('n2');
    await waitUntil('Pacemaker runs', async () => /Current DC: n2/.test(await tell('n2', 'crm_mon -1')));
    const boots = await bootIds(site, ['n2']);
    await site.sh('n2', 'echo n1 | vmcl confirm-off n1');
    await untilRunning(site, { n2: 'quick slow' });
    expect(await problems('n2')).toContain('warning hosts-left-out');
    await site.lab.boot('n1');
    await untilVotes('n2', /Nodes: +2[^]*Quorate: +Yes[^]*Expected votes: +3/);
    await site.lab.boot('n3');
    await site.untilHealthy();
    for (const host of site.hosts) await untilVotes(host, allVotes);
    expect(await tell('n2', 'corosync-cmapctl -g quorum.device.votes')).toContain('= 1');
    expect([await bootIds(site, ['n2']), await running(site)]).toEqual([boots, ['', 'quick slow']]);
  });

  test('a host that has booted in a pause starts its VMs once an admin confirms that its partner is off', async () => {
    await site.sh('n2', 'vmcl ha pause --minutes 30');
    await switchOn(site, ['n2']);
    await site.lab.kill('n1');
    await site.sh('n2', 'vmcl ha resume --without n1');
    await site.sh('n2', 'echo n1 | vmcl confirm-off n1');
    await untilRunning(site, { n2: 'quick slow' });
    await site.lab.boot('n1');
    await site.untilHealthy();
    for (const host of site.hosts) await untilVotes(host, allVotes);
    expect(await running(site)).toEqual(['', 'quick slow']);
  });

  test('a cluster that drops the vote, as release 0.4.1 has deployed it, keeps it once it is deployed again', async () => {
    const boots = await bootIds(site);
    const isWarned = async () => (await problems('n2')).includes('warning witness-rule-outdated');
    const asBefore = `sed -i 's/algorithm: lms/algorithm: ffsplit/' /etc/corosync/corosync.conf
      corosync-cmapctl -s quorum.device.net.algorithm str ffsplit; systemctl restart corosync-qdevice`;
    for (const host of site.hosts) await site.sh(host, asBefore);
    await waitUntil('n2 warns', isWarned);
    await site.console.reconnectBare('n3');
    await site.deploy('witness');
    await waitUntil('n2 warns no more', async () => !(await isWarned()));
    for (const host of site.hosts)
      expect(await tell(host, 'corosync-qdevice-tool -s')).toMatch(/Algorithm:\s+LMS[^]*State:\s+Connected/);
    expect(await bootIds(site)).toEqual(boots);
  });
});

describe('the routine of three hosts', { concurrent: false }, () => {
  beforeAll(async () => {
    site = await ReplicaSite.open('routine', 'three');
    await Promise.all([addReplicated(site, 'n1', 'own', 'n2'), addReplicated(site, 'n2', 'other', 'n1')]);
  });
  afterAll(() => site?.close());

  test('the last host is not reset when the others shut down in turn', async () => {
    const boots = await bootIds(site, ['n1']);
    for (const host of ['n3', 'n2']) {
      await tell(host, 'systemctl poweroff').catch(() => '');
      await untilOff(site, [host]);
    }
    await sleep(resetMs);
    expect([await bootIds(site, ['n1']), await running(site, ['n1'])]).toEqual([boots, ['own']]);
    await switchOn(site, ['n2', 'n3']);
    await site.untilHealthy();
    expect((await running(site)).join(' ').split(' ').filter(Boolean).sort()).toEqual(['other', 'own']);
  });

  test('the only host that returns after a power cut starts its VM and a replica, and the others start nothing old', async () => {
    const [, onN2] = await running(site);
    if (onN2 !== 'other') await site.move('other', 'n1', 'n2');
    await site.untilReplicated('n2', 'other');
    await site.lab.kill(...all);
    await site.lab.boot('n1');
    await waitUntil('n1 has no quorum', async () => /Current DC: n1/.test(await tell('n1', 'crm_mon -1')));
    expect(await site.sh('n1', 'echo n2 | vmcl confirm-off n2')).toContain('done the same for n3');
    await site.sh('n1', 'echo n3 | vmcl confirm-off n3');
    await waitUntil('its own VM runs', async () => (await running(site, ['n1']))[0].includes('own'));
    await tell('n1', 'vmcl replica start other --yes');
    await untilRunning(site, { n1: 'other own' });
    expect(await problems('n1')).toContain('warning hosts-left-out');
    await Promise.all(['n2', 'n3'].map((host) => site.lab.boot(host)));
    await site.untilHealthy();
    await untilVotes('n1', /Expected votes: +3/);
    expect(await running(site)).toEqual(['other own', '', '']);
  });
});

describe('two hosts that cannot fence each other', { concurrent: false }, () => {
  beforeAll(async () => {
    site = await ReplicaSite.open('routine', 'manual');
    await addReplicated(site, 'n1', 'quick', 'n2');
  });
  afterAll(() => site?.close());

  test('a stop of the site powers them off although the network has failed first', async () => {
    await site.lab.partition(['n1']);
    await waitUntil('n1 has failed to fence n2', async () =>
      (await errors('n1')).includes('error fencing-failed'),
    );
    expect(await tell('n1', 'vmcl ha pause --without n2')).toContain('vmcl confirm-off n2');
    await Promise.all(site.hosts.map((host) => tell(host, 'vmcl site stop --within 30').catch(() => '')));
    await untilOff(site, site.hosts);
    await site.lab.heal();
    await switchOn(site, site.hosts);
    await untilRunning(site, { n1: 'quick' });
    await site.untilHealthy();
  });
});
