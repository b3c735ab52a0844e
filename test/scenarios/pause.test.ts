import { expect, it } from 'vitest';
import { healNetwork, partition } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { onHost } from '../../src/embedded/testing/consoleCall.ts';
import { pause as pauseHosts } from '../../src/host/actions/pause/pause.ts';
import { resume as resumeHosts } from '../../src/host/actions/pause/resume.ts';
import {
  allKinds,
  atHome,
  errors,
  happened,
  harm,
  places,
  problemIds,
  setWitness,
  withSite,
} from './run/routineSite.ts';

const pause = (site, host = 'n1', more = {}) =>
  site.order(host, 'ha.pause', { minutes: 30, by: 'ann', ...more });
const resume = (site, host = 'n1', more = {}) => site.order(host, 'ha.resume', more);
const historyOf = async (site) =>
  (await site.order('n1', 'status', {})).sections.history.events.map(
    ({ severity, text }) => `${severity} ${text}`,
  );
const splitAll = (site) => site.members.forEach((name) => partition(site.cluster, [name]));

it('a network that fails resets all hosts that have only their watchdog', () =>
  withSite('three without shared storage', async (site) => {
    splitAll(site);
    await site.wait(12);
    expect(harm(site).sort()).toEqual(['n1 is reset', 'n2 is reset', 'n3 is reset']);
  }));

it.each(allKinds)('a pause outlasts a dead network, and failovers work afterwards: %s', (kind) =>
  withSite(kind, async (site) => {
    await pause(site);
    await site.wait(150);
    expect(await problemIds(site)).toContain('warning ha-paused');
    expect([await errors(site), site.mails]).toEqual([[], []]);
    splitAll(site);
    await site.wait(60);
    await expect(resume(site)).rejects.toThrow('stays paused');
    healNetwork(site.cluster);
    await resume(site, 'n2');
    await site.wait(60);
    expect([harm(site), happened(site, / runs$|is off/), places(site)]).toEqual([[], [], atHome]);
    expect((await problemIds(site)).filter((id) => /ha-|error/.test(id))).toEqual([]);
    site.cluster.kill('n2');
    await site.wait(60);
    expect(places(site).web).toMatch(/^n[13]$/);
  }),
);

it.each(allKinds)('a pause waits for the failover of a host that has just died: %s', (kind) =>
  withSite(kind, async (site) => {
    site.cluster.kill('n2');
    await site.wait(5);
    await pause(site);
    expect(places(site).web).toMatch(/^n[13]$/);
    await site.wait(60);
    await resume(site);
    site.cluster.powerOn('n2');
    await site.wait(120);
    expect([happened(site, /^n[13] is reset/), site.runsOn('db'), site.runsOn('web').length]).toEqual([
      [],
      ['n1'],
      1,
    ]);
  }),
);

it('an overdue pause is an error and a mail, until it is announced anew', () =>
  withSite('witness', async (site) => {
    await pause(site, 'n1', { minutes: 2 });
    await site.wait(300);
    expect(await errors(site)).toEqual(['error ha-pause-overdue']);
    expect(site.mails).toEqual([expect.stringContaining('still paused')]);
    await pause(site, 'n2');
    expect(await errors(site)).toEqual([]);
  }));

it('a host that boots during a pause fences nobody, says that its VMs wait, and starts them afterwards', () =>
  withSite('three with shared storage', async (site) => {
    await pause(site);
    for (const name of ['n2', 'n3']) site.cluster.reset(name);
    await site.wait(200);
    expect([happened(site, /is fenced/), places(site)]).toEqual([[], { db: 'n1', web: '' }]);
    expect(site.letters.map(({ text }) => text).join()).toContain('web');
    await resume(site);
    await site.wait(60);
    expect(places(site)).toEqual(atHome);
  }));

it('a host that dies during a pause is reported, and its VMs fail over once the admin resumes without it', () =>
  withSite('three with shared storage', async (site) => {
    await pause(site);
    site.cluster.kill('n2');
    await site.wait(200);
    expect(site.mails).toEqual([expect.stringContaining('n2 does not answer')]);
    await expect(resume(site)).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('--without n2') },
    });
    await resume(site, 'n1', { without: ['n2'] });
    await site.wait(60);
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await site.wait(60);
    expect(places(site).web).toMatch(/^n[13]$/);
  }));

it('a pause does not end without the witness, unless the admin says so', () =>
  withSite('witness', async (site) => {
    await pause(site);
    setWitness(site, false);
    await expect(resume(site)).rejects.toMatchObject({ info: { cause: expect.stringContaining('witness') } });
    expect(await problemIds(site)).not.toContain('warning ha-pause-incomplete');
    await resume(site, 'n1', { without: ['(witness)'] });
    await site.wait(60);
    expect(await errors(site)).toEqual(['error witness-lost']);
  }));

it('nothing is paused if a member cannot take part', () =>
  withSite('three without shared storage', async (site) => {
    site.cluster.network.closePort('n3', ['n1']);
    await expect(pause(site)).rejects.toThrow('n3 cannot take part');
    expect((await problemIds(site, 'n2')).filter((id) => id.includes('ha-'))).toEqual([]);
  }));

it('a pause that is cut off by the network fences no host', () =>
  withSite('three with shared storage', async (site) => {
    const pausing = site.call('n1', 'ha.pause', { minutes: 5 });
    pausing.catch(() => undefined);
    await site.wait(60, () => site.cluster.host('n3').boot.isPacemakerStopped);
    partition(site.cluster, ['n3']);
    await expect(site.outcome(pausing)).rejects.toThrow('n3');
    await site.wait(120);
    expect(harm(site)).toEqual([]);
    healNetwork(site.cluster);
    await resume(site);
    await site.wait(60);
    expect([places(site), await errors(site)]).toEqual([atHome, []]);
  }));

it('a VM that is shut down during a pause stays off', () =>
  withSite('witness', async (site) => {
    await pause(site);
    await site.order('n2', 'vm.power', { uuids: [uuidOf('web')], action: 'shut-down' });
    await site.wait(30);
    await resume(site);
    await site.wait(90);
    expect(places(site)).toEqual({ db: 'n1', web: '' });
  }));

it('two admins who pause and resume at the same time reset no host', () =>
  withSite('three without shared storage', async (site) => {
    for (const seconds of [0, 0.02, 0.3, 1, 2.5, 5]) {
      await pause(site);
      const resuming = site.call('n2', 'ha.resume', {}).catch(() => undefined);
      await site.wait(seconds);
      await site.outcome(
        Promise.all([resuming, site.call('n3', 'ha.pause', { minutes: 5 }).catch(() => undefined)]),
      );
      await resume(site);
      await site.wait(30);
    }
    expect([harm(site), places(site), await errors(site)]).toEqual([[], atHome, []]);
  }));

it('a lost witness is mailed once for the site, and so is its return', () =>
  withSite('witness', async (site) => {
    const witnessIs = async (isUp, seconds) => {
      setWitness(site, isUp);
      await site.wait(seconds);
      return site.mails.splice(0);
    };
    expect([await witnessIs(false, 100), await witnessIs(true, 30)]).toEqual([[], []]);
    expect(await witnessIs(false, 900)).toEqual([expect.stringContaining('gives n1 and n2 no vote')]);
    expect(await witnessIs(true, 60)).toEqual([expect.stringContaining('votes again')]);
    await pause(site);
    expect(await witnessIs(false, 600)).toEqual([]);
  }));

/** n2 dies in a pause, which the others end without it. */
async function leaveBehind(site) {
  await pause(site);
  site.cluster.kill('n2');
  await site.wait(30);
  await resume(site, 'n1', { without: ['n2'] });
  await site.wait(60);
  await site.order('n1', 'fence.confirm', { target: 'n2' });
  await site.wait(60);
  site.events.length = 0;
}

it.each(allKinds)('a host ends a pause by itself that the others have ended without it: %s', (kind) =>
  withSite(kind, async (site) => {
    await leaveBehind(site);
    site.cluster.powerOn('n2');
    await site.wait(150);
    expect((await problemIds(site)).filter((id) => /ha-|member-/.test(id))).toEqual([]);
    if (site.members.includes('n3')) site.cluster.kill('n3');
    await site.wait(60);
    expect([happened(site, /is reset/), site.runsOn('db'), site.runsOn('web').length]).toEqual([
      [],
      ['n1'],
      1,
    ]);
  }),
);

it('a host that cannot follow the others out of a pause says that only it is paused, and fences nobody', () =>
  withSite('three with shared storage', async (site) => {
    await leaveBehind(site);
    site.cluster.kill('n3');
    site.cluster.powerOn('n2');
    await site.wait(150);
    const ids = await problemIds(site);
    expect(ids).toContain('error ha-pause-host-left-behind');
    expect([ids.includes('warning ha-paused'), harm(site)]).toEqual([false, []]);
    site.cluster.powerOn('n3');
    await site.wait(150);
    expect((await problemIds(site)).filter((id) => /ha-|member-/.test(id))).toEqual([]);
  }));

it('a host that boots beside a paused one knows that it answers, and how its engine starts', () =>
  withSite('witness', async (site) => {
    site.cluster.kill('n1');
    await site.wait(100);
    await pause(site, 'n2');
    site.cluster.powerOn('n1');
    await site.wait(150);
    expect(site.mails.join()).not.toContain('does not answer');
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await site.wait(120);
    const { problems } = await site.health('n1');
    expect(problems.find(({ id }) => id === 'failover-host-runs-on').command).toBe('vmcl ha resume');
    await resume(site);
    await site.wait(120);
    expect([places(site), await problemIds(site)]).toEqual([
      { db: 'n2', web: 'n2' },
      expect.not.arrayContaining(['error failover-host-runs-on']),
    ]);
  }));

it('a refused resumption leaves an overdue pause as it was', () =>
  withSite('witness', async (site) => {
    await pause(site, 'n1', { minutes: 2 });
    await site.wait(600);
    setWitness(site, false);
    await expect(resume(site)).rejects.toThrow('stays paused');
    const { problems } = await site.health('n1');
    expect(problems.find(({ id }) => id === 'ha-pause-overdue')?.cause).toContain('last 2 minutes');
    await site.wait(200);
    expect(site.mails).toEqual([expect.stringContaining('still paused')]);
  }));

it('a resumption says that the last host of three needs its confirmations again', () =>
  withSite('three with shared storage', async (site) => {
    const confirm = async () => {
      for (const target of ['n2', 'n3']) await site.order('n1', 'fence.confirm', { target });
      await site.wait(60);
    };
    for (const name of ['n2', 'n3']) site.cluster.kill(name);
    await site.wait(60);
    await confirm();
    await pause(site, 'n1', { without: ['n2', 'n3'] });
    await resume(site);
    expect(await historyOf(site)).toContainEqual(
      expect.stringMatching(/^warning .*resumed, but.* no quorum/),
    );
    await confirm();
    expect(await errors(site)).not.toContain('error not-quorate');
  }));

it('one of two hosts does not promise to fence the other', () =>
  withSite('two with shared storage', async (site) => {
    await pause(site);
    site.cluster.kill('n2');
    await expect(resume(site)).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('vmcl confirm-off n2') },
    });
  }));

it('a host that has never left is not said to be back', () =>
  withSite('three with shared storage', async (site) => {
    await pause(site);
    site.cluster.kill('n2');
    await site.wait(200);
    await resume(site, 'n1', { without: ['n2'] });
    await site.wait(60);
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await site.wait(60);
    expect(site.mails.filter((mail) => mail.includes('n1 is back'))).toEqual([
      expect.stringContaining('High availability on n1 is back'),
    ]);
  }));

it('replicas that are up to date again are no error in the history', () =>
  withSite('witness', async (site) => {
    site.cluster.kill('n2');
    await site.wait(200);
    site.cluster.powerOn('n2');
    await site.wait(200);
    expect(await historyOf(site)).toContain('info Replicas that n1 sends are up to date again.');
  }));

const pauseAsChange = (site, without) =>
  site.outcome(
    onHost(site.cluster, 'n1', (host) => pauseHosts(host, { minutes: 30, reason: 'change', without })),
  );

async function pauseForChange(site) {
  for (const name of site.members)
    site.cluster.installations.of(name).config.unfinishedChange = 'Move the witness';
  await pauseAsChange(site, []);
}

it.each([
  ['witness', ['n2']],
  ['two with shared storage', ['n2']],
  ['three with shared storage', ['n2', 'n3']],
])('a host that is left alone in the middle of a change can go on: %s', (kind, dead) =>
  withSite(kind, async (site) => {
    await pauseForChange(site);
    for (const name of dead) site.cluster.kill(name);
    await site.wait(30);
    await expect(resume(site)).rejects.toMatchObject({
      info: { remedy: expect.stringContaining(`vmcl ha resume --without ${dead.join(' ')}`) },
    });
    await resume(site, 'n1', { without: dead });
    for (const target of dead) await site.order('n1', 'fence.confirm', { target });
    await site.wait(120);
    expect(site.runsOn('web')).toEqual(['n1']);
    // The host that returns may have another configuration, so it waits for the end of the change.
    site.cluster.powerOn('n2');
    await site.wait(120);
    expect((await problemIds(site)).filter((id) => id.includes('ha-pause'))).toEqual([
      'error ha-pause-host-left-behind',
    ]);
    await expect(resume(site, 'n2')).rejects.toMatchObject({
      info: { cause: expect.stringContaining('has not ended') },
    });
    expect([site.runsOn('web'), site.runsOn('db'), happened(site, /is reset/)]).toEqual([['n1'], ['n1'], []]);
    await pauseAsChange(site, dead.slice(1));
    await site.outcome(onHost(site.cluster, 'n1', (host) => resumeHosts(host, { isForChange: true })));
    await site.wait(120);
    expect([site.runsOn('web').length, happened(site, /is reset/)]).toEqual([1, []]);
  }),
);

it('two hosts that may differ do not resume in the middle of a change', () =>
  withSite('three with shared storage', async (site) => {
    await pauseForChange(site);
    site.cluster.kill('n2');
    await expect(resume(site, 'n1', { without: ['n2'] })).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('let it leave') },
    });
  }));

it('a pause is undone on all hosts if Ctrl-C ends its calls while Pacemaker stops', () =>
  withSite('three without shared storage', async (site) => {
    const stop = new AbortController();
    const interrupted = (host) => {
      const call = (name, what, params, options) => {
        const answer = host.peers.call(name, what, params, options);
        if (params.step !== 'disarm' || stop.signal.aborted) return answer;
        answer.catch(() => undefined);
        queueMicrotask(() => stop.abort(new Error('It was cancelled.')));
        return Promise.reject(new Error('The connection was closed.'));
      };
      const wish = { minutes: 5, reason: 'admin', without: [] };
      return pauseHosts({ ...host, peers: { ...host.peers, call } }, wish, { signal: stop.signal });
    };
    await expect(site.outcome(onHost(site.cluster, 'n2', interrupted))).rejects.toThrow('cancelled');
    await site.wait(60);
    expect((await problemIds(site)).filter((id) => /ha-|error/.test(id))).toEqual([]);
    site.cluster.kill('n2');
    await site.wait(60);
    expect(places(site).web).toBe('n1');
  }));

it.each([
  ['the witness', (site) => setWitness(site, false)],
  ['a host', (site) => site.cluster.kill('n2')],
])('a change that loses %s at its end recommends nothing that is refused', (_what, lose) =>
  withSite('witness', async (site) => {
    await pauseForChange(site);
    lose(site);
    const ending = onHost(site.cluster, 'n1', (host) => resumeHosts(host, { isForChange: true }));
    await expect(site.outcome(ending)).rejects.toMatchObject({
      info: { remedy: expect.stringMatching(/^Repair that, and choose “Finish the change”/) },
    });
  }),
);

it('a pause without a host that could not be fenced asks for a confirmation first', () =>
  withSite('three with shared storage', async (site) => {
    site.cluster.host('n2').fencing = 'fails';
    site.cluster.kill('n2');
    await expect(pause(site, 'n1', { without: ['n2'] })).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('vmcl confirm-off n2') },
    });
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await pause(site);
    expect(await problemIds(site)).toContain('warning ha-paused');
  }));

it('a cancelled pause does not start the engine of a host that a change has left behind', () =>
  withSite('two with shared storage', async (site) => {
    await pauseForChange(site);
    site.cluster.kill('n2');
    await resume(site, 'n1', { without: ['n2'] });
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    site.cluster.powerOn('n2');
    await site.wait(120);
    const stop = new AbortController();
    const progress = { signal: stop.signal, onProgress: () => undefined };
    const cancelled = (host) => {
      const call = (name, what, params, options) => {
        if (what === 'pause.begin') stop.abort(new Error('It was cancelled.'));
        return host.peers.call(name, what, params, options);
      };
      const wish = { minutes: 5, reason: 'admin', without: [] };
      return pauseHosts({ ...host, peers: { ...host.peers, call } }, wish, progress);
    };
    await expect(site.outcome(onHost(site.cluster, 'n1', cancelled))).rejects.toThrow('cancelled');
    await site.wait(60);
    expect((await problemIds(site)).filter((id) => id.includes('ha-pause'))).toEqual([
      'error ha-pause-host-left-behind',
    ]);
  }));
