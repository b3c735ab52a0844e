import { describe, expect, test } from 'vitest';
import type { Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import { memoryNeeded } from '../../../src/contract/host-api/survey.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { compareWithEmbedded } from './course.ts';
import type { Site } from './site.ts';
import type { VmName } from './vms.ts';

const mebibyte = 1024 * 1024;

/** Failures that exceed the capacity of the survivors, up to a power failure of the whole site. */
export function manyHostTests(site: () => Site): void {
  describe('a host fails with a full quorum disk, the survivors lack memory, and one hypervisor is dead', () => {
    test('the VMs with the highest priority run, the others stay down with a reason for each host until there is room', async () => {
      const { lab, hostNames, wanted } = site();
      await site().setPolicy();
      const needed = await neededOn(site(), 'n1');
      const forTwo = needed('db') + needed('web') + needed('mail') / 2;
      const undo = [
        await claimFreeMemory(site(), 'n3', 64 * mebibyte + forTwo + (await untouchedOn(site(), 'n3'))),
        await stopHypervisor(site(), 'n2'),
      ];
      const freeSpace = await fillQuorumDisk(site(), 'n1');
      site().begin();
      await lab.kill('n1');
      wanted.delete('mail');
      await Promise.all([
        site().until('the failover continues without its journal', ({ hosts }) =>
          hosts.some(({ sections }) =>
            sections.failover?.problems.some(({ id }) => id === 'journal-not-written'),
          ),
        ),
        // They take nothing from the memory that n3 claims to have. So mail would fit when it is tried again.
        untilRunning(site(), 'db', 'web').then(async () => {
          undo.push(await claimFreeMemory(site(), 'n3', 64 * mebibyte));
        }),
      ]);
      await site().expectExactlyOnce();
      await freeSpace();
      const record = await site().ended('failover', ['n1']);
      for (const vm of ['db', 'web'] as const)
        expect(site().vmIn(record, vm)).toMatchObject({ outcome: 'running', host: 'n3', handedOver: true });
      const mail = site().vmIn(record, 'mail');
      expect(mail).toMatchObject({ outcome: 'stays-down', attempts: [] });
      for (const host of hostNames.slice(1))
        expect(mail.reasons.filter((reason) => reason.startsWith(`${host}:`))).toHaveLength(1);
      expect(mail.reasons.join(' ')).toMatch(/n3: .* (would|must) stay free/);

      for (const each of undo) await each();
      wanted.add('mail');
      expect((await site().expectExactlyOnce())['mail']).not.toBe('n1');
    });

    test('when the host is back, it starts none of them again', async () => {
      const before = await site().expectExactlyOnce();
      await site().lab.boot('n1');
      await site().untilQuiet();
      expect(await site().expectExactlyOnce()).toEqual(before);
      const { real, embedded } = await compareWithEmbedded(
        site(),
        'n1',
        `
          at 0s libvirt-dies n2
          at 0s fill-disk n1
          at 1s kill n1
          at 25s repair-disk n1
          at 100s libvirt-returns
          at 150s boot n1
          until 400s
        `,
        { memory: { n3: 4 }, placed: 'elsewhere' },
      );
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      expect(real).toEqual(embedded);
    });
  });

  describe('the whole site loses its power', () => {
    test('every VM runs again on its previous host', async () => {
      const { lab, hostNames } = site();
      const before = await site().expectExactlyOnce();
      const bootsOf = ({ hosts }: Snapshot): number[] =>
        hosts.map(({ sections: { system } }) => system?.bootedAt ?? 0);
      const boots = bootsOf(await site().console.snapshot());
      expect(boots.filter((at) => at > 0)).toHaveLength(hostNames.length);
      site().begin();
      await lab.kill(...hostNames);
      await Promise.all(hostNames.map((host) => lab.boot(host)));
      // Until then, the console may still show them as they were before.
      await site().until('the console has heard from all hosts again', (now) =>
        bootsOf(now).every((at, index) => at > (boots[index] ?? 0) + 1000),
      );
      await site().untilQuiet();
      expect(await site().expectExactlyOnce()).toEqual(before);
      for (const host of hostNames) {
        const { real, embedded } = await compareWithEmbedded(
          site(),
          host,
          'at 0s kill\nat 1s boot\nuntil 300s',
        );
        expect(real).toEqual(embedded);
      }
    });
  });
}

const untilRunning = (site: Site, ...vms: VmName[]): Promise<void> =>
  site.poll(`${vms.join(' and ')} run`, async () =>
    (await Promise.all(vms.map((vm) => site.hostsOf(vm)))).every((hosts) => hosts.length === 1),
  );

/** Bytes of memory that each VM of this host needs, as the console shows them. */
async function neededOn(site: Site, host: string): Promise<(vm: VmName) => number> {
  const { sections } = await site.console.view(host);
  return (vm) => {
    const found = sections.vms?.vms.find(({ name }) => name === vm);
    if (found === undefined) throw new Error(`${vm} is on ${host}`);
    return memoryNeeded(found.memory, sections.load?.vms[found.uuid]?.memoryUsed);
  };
}

/** Bytes that a host keeps for its running guests. */
async function untouchedOn(site: Site, host: string): Promise<number> {
  const { vms, load } = (await site.console.view(host)).sections;
  return (vms?.vms ?? []).reduce(
    (sum, { uuid, memory }) => sum + Math.max(0, memory - (load?.vms[uuid]?.memoryUsed ?? memory)),
    0,
  );
}

/** Resolves with a function that frees the space again, on the host that has the disk by then. */
async function fillQuorumDisk({ lab, hostNames }: Site, home: string): Promise<() => Promise<void>> {
  const disk = `${hostPaths.quorumDisks}/${home}`;
  // Removes the old definitions first: otherwise the host would delete them to make room.
  const fill =
    'rm -rf "$1/removed"; for size in 64k 1k; do dd if=/dev/zero of="$1/filler.$size" bs=$size status=none 2>&1; sync; done';
  await lab.exec(home, ['sh', '-c', fill, 'sh', disk]);
  return async () => {
    const freed = hostNames
      .filter((host) => host !== home)
      .map((host) => lab.run(host, ['rm', `${disk}/filler.64k`, `${disk}/filler.1k`]));
    expect((await Promise.all(freed)).filter(({ exitCode }) => exitCode === 0)).toHaveLength(1);
  };
}

/** Overrides the free memory that a host reports: by default all lab hosts report that of this machine. */
async function claimFreeMemory(site: Site, host: string, bytes: number): Promise<() => Promise<void>> {
  const script =
    'file=$(mktemp) && sed "s/^MemAvailable:.*/MemAvailable: $1 kB/" /proc/meminfo >"$file" && chmod 644 "$file" && mount --bind "$file" /proc/meminfo';
  await site.lab.exec(host, ['sh', '-c', script, 'sh', String(Math.round(bytes / 1024))]);
  return async () => {
    // Someone may be reading it.
    await site.lab.exec(host, ['umount', '--lazy', '/proc/meminfo']);
  };
}

async function stopHypervisor(site: Site, host: string): Promise<() => Promise<void>> {
  const units = ['libvirtd.service', 'libvirtd.socket', 'libvirtd-ro.socket', 'libvirtd-admin.socket'];
  await site.lab.exec(host, ['systemctl', 'stop', ...units]);
  return async () => {
    await site.lab.exec(host, ['systemctl', 'start', ...units]);
  };
}
