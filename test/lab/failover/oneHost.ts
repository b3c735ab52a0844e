import { describe, expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { compareWithEmbedded } from './course.ts';
import type { Site } from './site.ts';

/** One host loses its power while several other things are wrong. Then it returns. */
export function oneHostTests(site: () => Site): void {
  test('a VM whose QEMU was killed restarts on its host', async () => {
    const { lab } = site();
    site().begin();
    await lab.exec('n3', ['pkill', '--signal', 'KILL', '--full', 'guest=files,']);
    const record = await site().ended('rejoin', ['n3']);
    const files = site().vmIn(record, 'files');
    expect(files).toMatchObject({ outcome: 'running', host: 'n3', ends: [expect.any(Number)] });
    expect(files.reasons.join(' ')).toContain('stopped unexpectedly');
    expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
  });

  describe('a host loses its power', () => {
    test('before that, every host can notify the admins by e-mail and webhook', async () => {
      const { lab, hostNames, clusterId, console: console_, mailbox } = site();
      const { sections } = await console_.view('n1');
      await console_.call('notifications.set', {
        clusterId,
        settings: { email: { to: [mailbox.mailAddress] }, webhook: { url: mailbox.url } },
        revision: sections.policy?.notifications?.revision ?? 0,
      });
      const { hosts } = await console_.call('notifications.test', { clusterId });
      const sent = { email: { state: 'sent' }, webhook: { state: 'sent' } };
      expect(hosts).toMatchObject(hostNames.map(() => ({ deliveries: sent })));
      expect(mailbox.posted.map(({ host, kind }) => `${host} ${kind}`).toSorted()).toEqual(
        hostNames.map((host) => `${host} test`),
      );
      for (const host of hostNames) {
        await site().poll(
          `${host} has delivered its mail`,
          async () => (await mailbox.subjects(lab, host)).length > 0,
        );
      }
    });

    test('its VMs restart where they can; those that should stay down do, each with its reason', async () => {
      const { lab, hostNames, mailbox, wanted } = site();
      await site().untilTried('db');
      await site().setPolicy({ preferred: { db: 'n2' } });
      const letDbStart = await site().breakStart('n2', 'db', 'fail');

      const { clusterId } = site();
      const spec = { name: 'web', address: virtualAddress(site()), prefixLength: 24, preferredHost: 'n1' };
      await site().console.call('virtualIp.add', { clusterId, spec });
      await site().untilVirtualIp('web', 'n1');
      await expect(
        site().console.call('virtualIp.add', { clusterId, spec: { ...spec, name: 'twin' } }),
      ).rejects.toMatchObject({ kind: 'conflict' });

      // An admin shut it down seconds before the failure.
      await lab.stopVm('n1', 'mail');
      wanted.delete('mail');
      await site().poll('n1 noted that mail is off', async () => !(await runsByRecord(site(), 'mail')));

      await cutShort(site(), 'n1', site().uuid('web'));
      wanted.delete('web');

      site().begin();
      await lab.kill('n1');
      const record = await site().ended('failover', ['n1']);
      await letDbStart();

      const db = site().vmIn(record, 'db');
      expect(db.attempts.map(({ host, outcome }) => `${host} ${outcome}`)).toEqual([
        'n2 failed',
        `${db.host} running`,
      ]);
      expect(db.attempts[0]?.reason).toContain('db');
      expect(db).toMatchObject({ outcome: 'running', handedOver: true });
      expect(site().vmIn(record, 'mail').outcome).toBe('not-wanted');
      expect(site().vmIn(record, 'web')).toMatchObject({ outcome: 'refused', attempts: [] });
      expect(record.findings.map(({ id }) => id)).toContain('definition-unreadable');
      expect(Object.keys(record.fencing)).toEqual(['n1']);
      const steps = ['detected', 'fenced', 'mounted', 'begun', 'planned', 'ended'] as const;
      const times = steps.map((step) => Number(record.times[step]));
      for (const [index, step] of steps.entries())
        expect(times[index], `the time ${step}`).toBeGreaterThanOrEqual(times[index - 1] ?? site().since);
      expect((await site().expectExactlyOnce())['db']).toBe(db.host);
      await site().untilVirtualIp('web', 'n2', 'n3');
      expect(await hostsWith(site(), spec.address)).toHaveLength(1);

      const owner = record.owners.at(-1)?.host ?? '';
      const told = (): string[] =>
        mailbox.posted.flatMap(({ kind, failover, host }) =>
          failover?.id === record.id ? [`${host} ${kind}`] : [],
        );
      await site().poll('the admins are told of the end', () => Promise.resolve(told().length > 1));
      // Each is sent by itself, so the second one can overtake the first.
      expect(told().toSorted()).toEqual([`${owner} failover-begun`, `${owner} failover-ended`]);
      await site().poll('both mails are delivered', async () => {
        const mails = await mailbox.subjects(lab, owner);
        return mails.filter((subject) => subject.includes('n1')).length > 1;
      });

      await site().until('all others have the record', ({ hosts }) => {
        const having = hosts.filter(({ sections }) =>
          sections.history?.failovers.some(({ id, ended }) => id === record.id && ended !== undefined),
        );
        return having.length >= hostNames.length - 1;
      });
    });

    test('when it returns, nothing starts twice, it knows which VMs have moved, and it learns what happened', async () => {
      const { lab, wanted } = site();
      const before = (await site().hostsOf('db'))[0] ?? '';
      await lab.boot('n1');
      // Its own hypervisor still has an intact definition of web.
      wanted.add('web');
      await site().untilQuiet();
      const where = await site().expectExactlyOnce();
      expect(where).toMatchObject({ db: before, web: 'n1' });
      await expect.poll(() => site().movedAway('n1')).toEqual({ db: before });
      await site().poll('n1 reports the one failover of its VMs', async () => {
        const { sections } = await site().console.view('n1');
        const own = sections.history?.failovers.filter(
          ({ failed, kind }) => failed.includes('n1') && kind === 'failover',
        );
        return own?.length === 1;
      });
      expect(await lab.guests.list('n1', 'all')).not.toContain('db');
    });

    test('embedded hosts behave in the same way', async () => {
      const { real, embedded } = await compareWithEmbedded(
        site(),
        'n1',
        `
          at 0s vm-shutdown mail
          at 0s start-fails db n2
          at 10s cut-short web
          at 10s kill n1
          at 100s starts-work n2
          at 200s boot n1
          until 400s
        `,
        // n2 cannot start db. That leaves one target.
        { preferred: { db: 'n2' } },
      );
      expect(real).toEqual(embedded);
    });

    test('its virtual IP returns to it, moves on request, and can be removed', async () => {
      const { clusterId } = site();
      const address = virtualAddress(site());
      await site().untilVirtualIp('web', 'n1');
      expect(await hostsWith(site(), address)).toEqual(['n1']);
      await site().console.call('virtualIp.move', { clusterId, name: 'web', host: 'n3' });
      await site().untilVirtualIp('web', 'n3');
      expect(await hostsWith(site(), address)).toEqual(['n3']);
      await site().console.call('virtualIp.remove', { clusterId, name: 'web' });
      await site().poll('nobody has it', async () => (await hostsWith(site(), address)).length === 0);
      await site().until('no host tells of it', ({ hosts }) =>
        hosts.every(({ sections }) => sections.cluster?.virtualIps?.length === 0),
      );
    });

    test("an admin's click migrates its VMs home live", async () => {
      const { lab, wanted } = site();
      await site().failBack();
      await lab.startVm('n1', 'mail');
      wanted.add('mail');
      // The next test cuts the power of n1, which notes a start by `virsh` only after a second or more.
      await site().poll('n1 noted that mail runs', () => runsByRecord(site(), 'mail'));
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      const boots = new Set((await lab.guests.records('db')).map(({ boot }) => boot));
      // Its first start and the one of the failover. The migration home was live, so it did not boot again.
      expect(boots.size).toBe(2);
    });
  });
}

async function runsByRecord(site: Site, vm: 'mail'): Promise<boolean> {
  const text = await site.lab.exec('n1', ['cat', `${hostPaths.quorumDisks}/n1/running.json`]);
  return text.includes(site.uuid(vm));
}

/** Truncates a saved definition, as if the disk had failed while the host was writing it. */
async function cutShort(site: Site, home: string, uuid: string): Promise<void> {
  const path = `${hostPaths.quorumDisks}/${home}/definitions/${uuid}.json`;
  // A sync would repair it before the host dies. The agent runs again after the next boot.
  await site.lab.exec(home, ['systemctl', 'stop', 'minime-agent']);
  await site.lab.exec(home, ['sh', '-c', 'truncate --size=-200 "$1" && sync "$1"', 'sh', path]);
}

/** A free address in the management network. */
const virtualAddress = ({ lab }: Site): string => lab.host('n1').address.replace(/\d+$/, '200');

async function hostsWith({ lab, hostNames }: Site, address: string): Promise<string[]> {
  const asked = await Promise.all(
    hostNames.map(async (host) => {
      if (!(await lab.isPowered(host))) return [];
      const addresses = await lab.exec(host, ['ip', '-brief', 'address']);
      return addresses.includes(`${address}/`) ? [host] : [];
    }),
  );
  return asked.flat();
}
