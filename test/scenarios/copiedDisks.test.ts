import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { shutDownVm } from '../../src/embedded/breakage.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import * as fetching from '../../src/host/store/mirrors/fetchMirrors.ts';
import * as store from '../../src/host/store/mirrors/mirrorFiles.ts';
import { writeAtomically } from '../../src/host/util/atomicFile.ts';
import { mkdir, rm } from '../../src/host/util/files.ts';
import { namesIn, readIfExists } from '../../src/host/util/filesIfThere.ts';
import { Revisions } from '../../src/host/util/revisions.ts';
import { boot, kill, power, uuid } from './run/web.ts';

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const withHosts = (linux, play) =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: { ...linux, sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] },
    },
    play,
  );

async function expectSaved(site) {
  for (const host of ['n1', 'n3']) {
    const { quorumDisks } = site.host(host);
    expect(await site.outcome(quorumDisks.mounted())).toContainEqual(expect.objectContaining({ home: host }));
    await site.outcome(quorumDisks.publish(host));
  }
}

function refuseCopies(on, home) {
  const { storeInMirror } = store;
  const full = vi.spyOn(store, 'storeInMirror').mockImplementation(async (host, sent) => {
    if (on.includes((await host.config()).nodeName) && sent.home === home) throw new Error('no space left');
    return await storeInMirror(host, sent);
  });
  onTestFinished(() => full.mockRestore());
  return full;
}

async function goOnAlone(site, host, other) {
  await boot(site, host);
  await site.order(host, 'fence.confirm', { target: other });
  await site.wait(60);
}

it.each([
  ['n1', 'n3'],
  ['n3', 'n1'],
])('definitions are saved again after %s and then %s have gone on alone', (first, second) =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await kill(site, second);
    await kill(site, first);
    await goOnAlone(site, first, second);
    await kill(site, first);
    await goOnAlone(site, second, first);
    await boot(site, first);
    await site.wait(120);
    await expectSaved(site);
  }),
);

it('a host that has tried in vain to take a disk over still stores it for a later holder', () =>
  withHosts({}, async (site) => {
    for (const host of site.members) site.cluster.kill(host);
    await boot(site, 'n1');
    await expect(site.outcome(site.host('n1').quorumDisks.mount('n3'))).rejects.toThrow('majority');
    await kill(site, 'n1');
    for (const host of ['n2', 'n3', 'n1']) await boot(site, host);
    await kill(site, 'n2');
    await site.wait(120);
    await expectSaved(site);
  }));

it.each([8, 10, 12])(
  'a VM that started while the partner was off fails over %i s after its power-on',
  (seconds) =>
    withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 900 } },
      });
      await site.wait(40);
      await power(site, 'n3', 'shut-down');
      await kill(site, 'n1');
      await power(site, 'n3', 'start');
      site.cluster.powerOn('n1');
      await site.wait(seconds);
      await kill(site, 'n3');
      expect(site.runsOn('web')).toEqual(['n1']);
    }),
);

it('a host that cannot fetch what it has missed does not fail over by an old record', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await power(site, 'n3', 'shut-down');
    await kill(site, 'n1');
    await power(site, 'n3', 'start');
    const fetch = vi.spyOn(fetching, 'fetchMirrors').mockRejectedValue(new Error('no space left'));
    onTestFinished(() => fetch.mockRestore());
    await boot(site, 'n1');
    expect(
      site.letters.filter(({ subject }) => subject.includes('A failover of n3 would wait for you')),
    ).toMatchObject([{ text: expect.stringContaining('no space left') }]);
    await kill(site, 'n3');
    await site.wait(120);
    expect(site.mails.join()).toContain('No host can mount the quorum disk of n3');
  }));

async function meetWithBallotFromFuture(site) {
  await kill(site, 'n3');
  const ballot = { epoch: Math.floor(site.clock.now()) + 3_600_000, writer: crypto.randomUUID() };
  await site.outcome(fetching.mirrorListOn(site.host('n1'), 'n1', 'n3', ballot));
  await kill(site, 'n1');
  await goOnAlone(site, 'n1', 'n3');
  await kill(site, 'n1');
  await goOnAlone(site, 'n3', 'n1');
  await boot(site, 'n1');
}

it('a holder keeps its own disk, although the other host has one with a ballot from the future', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await meetWithBallotFromFuture(site);
    await kill(site, 'n1');
    await expect(site.outcome(site.host('n3').quorumDisks.publish('n3'))).resolves.toBeUndefined();
  }));

it('the reboot that such a holder advises helps, and its VM runs again', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await meetWithBallotFromFuture(site);
    await expect(site.outcome(site.host('n3').quorumDisks.publish('n3'))).rejects.toMatchObject({
      info: { cause: expect.stringContaining('reboot') },
    });
    await kill(site, 'n3');
    await boot(site, 'n3');
    await expectSaved(site);
    expect(site.runsOn('web')).toEqual(['n3']);
  }));

it.each([
  ['n1', 'n3'],
  ['n3', 'n1'],
])('no host leaves while %s cannot store the disk of %s', (behind, home) =>
  withHosts({}, async (site) => {
    const full = refuseCopies([behind], home);
    await power(site, 'n3', 'shut-down');
    await site.wait(30);
    const { membership } = site;
    await expect(site.outcome(membership.remove('n2'))).rejects.toThrow('no space left');
    full.mockRestore();
    await site.outcome(membership.remove('n2'));
    const contentOn = async (host) =>
      (await site.outcome(fetching.mirrorListOn(site.host(host), host, home))).content.files;
    expect(await contentOn(behind)).toEqual(await contentOn(home));
  }),
);

it.each([
  [['n1'], ['shut-down'], ['start'], [], 1],
  [['n1', 'n2'], ['shut-down'], ['start'], [], 1],
  [['n1'], [], ['shut-down'], [], 0],
  [['n1'], [], ['shut-down', 'start'], [], 1],
  [['n1'], [], ['shut-down'], ['start'], 1],
])(
  'a failover knows what %j could not store: %j before, %j meanwhile, %j afterwards',
  (others, before, meanwhile, afterwards, runs) =>
    withHosts({ hosts: [...others, 'n3'], witness: others.length === 1 }, async (site) => {
      const act = async (actions) => {
        for (const action of actions) {
          await power(site, 'n3', action);
          await site.wait(30);
        }
      };
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 900 } },
      });
      await site.wait(40);
      await act(before);
      const full = refuseCopies(others, 'n3');
      await act(meanwhile);
      full.mockRestore();
      await act(afterwards);
      await kill(site, 'n3');
      expect(site.runsOn('web')).toHaveLength(runs);
    }),
);

const four = { hosts: ['n1', 'n2', 'n3', 'n4'] };

it('a host that is added again does not get its old VMs back', () =>
  withHosts(four, async (site) => {
    await site.outcome(site.membership.remove('n3'));
    shutDownVm(site.cluster, 'web');
    await site.wait(30);
    await kill(site, 'n3');
    await boot(site, 'n3');
    await site.outcome(site.membership.add('n3'));
    await site.wait(60);
    expect(site.runsOn('web')).toEqual([]);
  }));

it('a new host has the quorum disks of the others before its engine starts', () =>
  withHosts(four, async (site) => {
    await site.outcome(site.membership.remove('n4'));
    vi.spyOn(site.cluster, 'startEngine').mockImplementation(() => {
      throw new Error('cut off');
    });
    await expect(site.outcome(site.membership.add('n4'))).rejects.toThrow('cut off');
    const list = await site.outcome(fetching.mirrorListOn(site.host('n4'), 'n4', 'n3'));
    expect(Object.keys(list?.content?.files ?? {})).toContain(`definitions/${uuid}.json`);
  }));

it('a new host that cannot store them does not join', () =>
  withHosts(four, async (site) => {
    await site.outcome(site.membership.remove('n4'));
    const full = refuseCopies(['n4'], 'n3');
    await expect(site.outcome(site.membership.add('n4'))).rejects.toThrow('no space left');
    expect(site.membership.hosts).toEqual(['n1', 'n2', 'n3']);
    full.mockRestore();
    await site.outcome(site.membership.add('n4'));
    expect(site.membership.hosts).toContain('n4');
  }));

it('the definitions of a dead host that is removed stay as plain files', () =>
  withHosts(four, async (site) => {
    const host = site.host('n1');
    for (const home of ['n3', '..'])
      await expect(site.outcome(store.forgetMirror(host, home, false))).rejects.toThrow('not been removed');
    await kill(site, 'n3');
    for (const _ of [1, 2]) await site.outcome(site.membership.remove('n3'));
    const kept = await site.outcome(namesIn(`${host.paths.state}/kept-quorum-disks/n3/definitions`));
    expect(kept.join()).toContain(uuid);
    expect(await site.outcome(store.mirrorsFolder(host).then(namesIn))).not.toContain('n3');
  }));

it.each(['the list', 'a definition', 'all'])('such a removal keeps every file if %s is damaged', (what) =>
  withHosts(four, async (site) => {
    const host = site.host('n1');
    const { forgetMirror } = store;
    let damaged, all;
    const forgetting = vi.spyOn(store, 'forgetMirror').mockImplementationOnce(async (...given) => {
      const folder = `${await store.mirrorsFolder(host)}/n3`;
      const { content } = await store.openMirrorList(host, 'n3', await readIfExists(`${folder}/list.json`));
      const [, definition] = Object.entries(content.files).find(([path]) => path.includes(uuid));
      all = await namesIn(folder);
      damaged = { 'the list': ['list.json'], 'a definition': [definition], all }[what];
      for (const name of damaged) await writeAtomically(`${folder}/${name}`, 'half');
      await forgetMirror(...given);
    });
    onTestFinished(() => forgetting.mockRestore());
    await kill(site, 'n3');
    await site.outcome(site.membership.remove('n3'));
    const kept = await site.outcome(namesIn(`${host.paths.state}/kept-quorum-disks/n3/unchecked`));
    expect(kept.length).toBeGreaterThan(0);
    expect(new Set(kept)).toEqual(new Set(what === 'a definition' ? damaged : all));
  }),
);

it.each(['missing', 'unreadable'])('such a removal names a definition that is %s', (what) =>
  withHosts(four, async (site) => {
    const host = site.host('n1');
    const { forgetMirror } = store;
    const forgetting = vi.spyOn(store, 'forgetMirror').mockImplementationOnce(async (...given) => {
      const folder = `${await store.mirrorsFolder(host)}/n3`;
      const { content } = await store.openMirrorList(host, 'n3', await readIfExists(`${folder}/list.json`));
      const [, name] = Object.entries(content.files).find(([path]) => path.includes(uuid));
      await rm(`${folder}/${name}`, { force: true });
      if (what === 'unreadable') await mkdir(`${folder}/${name}`, { recursive: true });
      await forgetMirror(...given);
    });
    onTestFinished(() => forgetting.mockRestore());
    await kill(site, 'n3');
    await site.outcome(site.membership.remove('n3'));
    const kept = `${host.paths.state}/kept-quorum-disks/n3`;
    expect(await site.outcome(readIfExists(`${kept}/missing.txt`))).toContain(uuid);
    expect(await site.outcome(namesIn(`${kept}/unchecked`))).toHaveLength(what === 'missing' ? 0 : 1);
  }),
);

it.each([undefined, 'vms/gone.xml\n'])(
  'a second removal keeps of that list only what is still lost: %j',
  (lost) =>
    withHosts(four, async (site) => {
      const host = site.host('n1');
      const kept = `${host.paths.state}/kept-quorum-disks/n3`;
      const { forgetMirror } = store;
      const forgetting = vi.spyOn(store, 'forgetMirror').mockImplementationOnce(async (...given) => {
        const list = await readIfExists(`${await store.mirrorsFolder(host)}/n3/list.json`);
        const [found] = Object.keys((await store.openMirrorList(host, 'n3', list)).content.files);
        await mkdir(kept, { recursive: true });
        await writeAtomically(`${kept}/missing.txt`, `${found}\n${lost ?? ''}`);
        await forgetMirror(...given);
      });
      onTestFinished(() => forgetting.mockRestore());
      await kill(site, 'n3');
      await site.outcome(site.membership.remove('n3'));
      expect(await site.outcome(readIfExists(`${kept}/missing.txt`))).toBe(lost);
    }),
);

it.each([
  ['fails twice', 2, false],
  ['keeps failing', 100, true],
  ['has damaged records', 0, true],
])('a mount says whether it may have an old run record if the CIB %s', (_, failures, isReported) =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    const { engine } = site.host('n1');
    if (failures === 0) await site.outcome(engine.createDocument('unsent-run-records-99', '{'));
    const read = Reflect.get(Revisions.prototype, 'read');
    let left = failures;
    const reading = vi.spyOn(Revisions.prototype, 'read').mockImplementation(function (real) {
      return read.call(this, {
        documents: async (prefix) => {
          if (prefix.startsWith('unsent') && left-- > 0) throw new Error('timed out');
          return await real.documents(prefix);
        },
      });
    });
    onTestFinished(() => reading.mockRestore());
    await kill(site, 'n3');
    expect(await site.outcome(site.host('n1').quorumDisks.mounted())).toHaveLength(2);
    expect(site.mails.join().includes('VMs that ran on n3 may be old')).toBe(isReported);
  }),
);

it('a fetch names each disk that fails', () =>
  withHosts({}, async (site) => {
    const failing = vi.spyOn(store, 'storeInMirror').mockImplementation(async (_, { home }) => {
      throw new Error(`No room for ${home}.`);
    });
    onTestFinished(() => failing.mockRestore());
    const { info } = await site.outcome(fetching.fetchMirrors(site.host('n1'))).catch((error) => error);
    expect(`${info.message} ${info.cause}`).toMatch(/No room for n2.*No room for n3/);
  }));

it.each([
  [200, 10],
  [5, 900_000],
  [2, 2_500_000],
])('a host fetches %i missed files of %i bytes', (count, size) =>
  withHosts({}, async (site) => {
    const { quorumDisks } = site.host('n3');
    const files = Array.from({ length: count }, (_, index) => Buffer.alloc(size, index));
    const full = refuseCopies(['n1'], 'n3');
    for (const [index, bytes] of files.entries())
      await site.outcome(writeAtomically(`${quorumDisks.folderOf('n3')}/file-${index}`, bytes));
    await site.outcome(quorumDisks.publish('n3'));
    const stored = () =>
      site.outcome(store.mirrorsFolder(site.host('n1')).then((all) => namesIn(`${all}/n3`)));
    expect(await stored()).not.toContain(store.nameOfContent(files[0]));
    full.mockRestore();
    await site.outcome(fetching.fetchMirrors(site.host('n1')));
    expect(await stored()).toEqual(expect.arrayContaining(files.map(store.nameOfContent)));
  }),
);

it.each(['force-off', 'shut-down'])('a %s that no majority has stored is not reported as done', (action) =>
  withHosts({}, async (site) => {
    refuseCopies(['n1', 'n2'], 'n3');
    const { results } = await site.order('n3', 'vm.power', { uuids: [uuid], action, by: 'admin' });
    expect(results[0].unsaved).toMatchObject({
      message: 'n3 has stopped web, but cannot save that it is to stay off.',
      cause: expect.stringContaining('majority'),
    });
  }),
);

it.each([5, 50, 125])(
  'a sync that has failed for %i s is repeated soon after its cause has ended',
  (seconds) =>
    withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
      const failedSyncs = async () =>
        (await site.health('n3')).problems.filter(({ id }) => id === 'sync-failed');
      const full = refuseCopies(['n1'], 'n3');
      await power(site, 'n3', 'shut-down');
      await site.wait(seconds);
      expect(await failedSyncs()).toHaveLength(1);
      full.mockRestore();
      await site.wait(35);
      expect(await failedSyncs()).toEqual([]);
    }),
);

it.each([
  [['n1', 'n3'], true, 'vmcl confirm-off n1'],
  [['n1', 'n2', 'n3'], false, 'Bring back hosts'],
])('a host of %j that has booted alone is not told to wait for what cannot come', (hosts, witness, advice) =>
  withHosts({ hosts, witness }, async (site) => {
    for (const host of hosts) site.cluster.kill(host);
    await site.wait(20);
    await boot(site, 'n3');
    const { problems } = await site.health('n3');
    const { results } = await site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' });
    const remedies = [...problems, results[0].problem].map(({ remedy = '' }) => remedy);
    expect(remedies.filter((remedy) => remedy.startsWith('Wait'))).toEqual([]);
    expect(remedies).toContainEqual(expect.stringContaining(advice));
    expect(results[0].problem.cause).toContain('no quorum');
  }),
);
