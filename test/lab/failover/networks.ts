import { describe, expect, test } from 'vitest';
import { startByHand } from './byHand.ts';
import { compareWithEmbedded } from './course.ts';
import { deleteJournal, journaled } from './journal.ts';
import { type Site, syncTimerS } from './site.ts';

const minority = ['n1'];

/** Hosts that are running but cannot reach each other. */
export function networkTests(site: () => Site): void {
  let linkCutAt = 0;
  test('a cut heartbeat link has no effect except a warning', async () => {
    const { lab } = site();
    const before = await site().expectExactlyOnce();
    linkCutAt = Date.now();
    await lab.cutLink('n2', 1);
    await site().until('the cut link is reported', ({ hosts }) =>
      hosts.some(({ sections }) =>
        sections.cluster?.problems.some(({ id, severity }) => id === 'link-down' && severity === 'warning'),
      ),
    );
    await untilAllHear(site(), 'n2');
    const { hosts } = await site().console.snapshot();
    expect(hosts).toHaveLength(site().hostNames.length);
    for (const { sections } of hosts) {
      expect(sections.cluster?.members.map(({ online }) => online)).toEqual(site().hostNames.map(() => true));
      expect(sections.history?.failovers.filter(({ begun }) => begun >= linkCutAt)).toEqual([]);
    }
    await lab.mendLink('n2', 1);
    expect(await site().expectExactlyOnce()).toEqual(before);
  });

  describe('a firewall keeps the other hosts from calling each other', () => {
    test('the owner of a failover learns through the cluster engine what the other one runs', async () => {
      const { lab } = site();
      const others = site().hostNames.filter((host) => host !== 'n1');
      const firewall = (change: '--insert' | '--delete'): Promise<unknown> =>
        Promise.all(
          others.map((host) =>
            lab.exec(host, ['iptables', change, 'INPUT', '-p', 'tcp', '--dport', '7790', '-j', 'DROP']),
          ),
        );
      await site().setPolicy();
      await deleteJournal(site(), 'n1');
      const definition = await lab.exec('n1', ['virsh', 'dumpxml', '--inactive', 'web']);
      site().begin();
      await firewall('--insert');
      await lab.kill('n1');
      // An admin is faster than the failover.
      await startByHand(lab, 'n3', 'web', definition);
      const owner = await journaled(site(), 'n1', 'elsewhere');
      await firewall('--delete');
      const record = await site().ended('failover', ['n1']);
      expect(owner).toBe('n2');
      expect(site().vmIn(record, 'web')).toMatchObject({
        outcome: 'running-elsewhere',
        host: 'n3',
        attempts: [],
      });
      expect(await site().expectExactlyOnce()).toMatchObject({ web: 'n3' });
      const configuration = (): Promise<string> => lab.exec('n2', ['cibadmin', '--query']);
      await site().poll('no questions are left', async () => !(await configuration()).includes('question-'));
      await lab.boot('n1');
      await site().untilQuiet();
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
    });
  });

  // Hosts note such events late, so this test comes some time after the cut.
  test('the cut heartbeat link is an event that is over', async () => {
    const isOver = async (): Promise<boolean> => {
      const { hosts } = await site().console.snapshot();
      return hosts
        .flatMap(({ sections }) => sections.history?.events ?? [])
        .filter(({ kind, at }) => kind === 'link-lost' && at >= linkCutAt)
        .some(({ subject = '', until }) => subject.split(' ').includes('n2') && until !== undefined);
    };
    await site().poll('the event is over', isOver, syncTimerS);
    expect(await isOver()).toBe(true);
  });

  describe('the network is split', () => {
    test('the side with quorum restarts the VMs; the other side runs none, not even after it was fenced', async () => {
      const { lab } = site();
      await site().setPolicy();
      site().begin();
      await lab.partition(minority);
      const record = await site().ended('failover', minority);
      for (const vm of ['db', 'web', 'mail'] as const) {
        const { outcome, host } = site().vmIn(record, vm);
        expect(outcome).toBe('running');
        expect(minority).not.toContain(host);
      }
      // The fenced hosts boot again by themselves, still isolated.
      await site().until('the cluster engines of the isolated hosts run', ({ hosts }) =>
        minority.every((name) =>
          hosts.some(
            ({ connection, sections: { system, cluster } }) =>
              connection.state === 'online' &&
              system?.nodeName === name &&
              system.bootedAt > site().since &&
              cluster?.quorate === false,
          ),
        ),
      );
      // At the end of a boot, libvirt has started the VMs that it starts by itself.
      for (const host of minority) await lab.waitUntilUp(host);
      const where = await site().expectExactlyOnce();
      expect(Object.values(where).filter((host) => minority.includes(host))).toEqual([]);
    });

    test('after the networks are reconnected, every VM still runs once', async () => {
      await site().lab.heal();
      await site().untilQuiet();
      const where = Object.values(await site().expectExactlyOnce());
      expect(where).toHaveLength(site().wanted.size);
    });

    test('embedded hosts behave in the same way', async () => {
      const split = 'at 0s partition n1\nat 60s heal\nuntil 300s';
      const { real, embedded } = await compareWithEmbedded(site(), 'n1', split, { placed: 'elsewhere' });
      expect(real).toEqual(embedded);
    });

    test('the moved VMs return home', async () => {
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1', wiki: 'n2' });
    });
  });
}

/** Waits until a new message of this host has gone round the cluster, which needs a working heartbeat. */
async function untilAllHear(site: Site, from: string): Promise<void> {
  const value = String(Date.now());
  const attribute = ['attrd_updater', '--name', 'lab-echo'];
  await site.lab.exec(from, [...attribute, '--update', value, '--private']);
  for (const host of site.hostNames) {
    await site.poll(`${host} has heard from ${from}`, async () => {
      const { stdout } = await site.lab.run(host, [...attribute, '--query', '--node', from]);
      return stdout.includes(value);
    });
  }
}
