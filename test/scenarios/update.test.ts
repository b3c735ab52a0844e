import { beforeAll, describe, expect, it } from 'vitest';
import { turnOf, type UpdatedHost, type UpdateRun } from '../../src/contract/cluster/update.ts';
import { offerUpdates } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { prove } from '../../src/host/actions/update/proving.ts';
import { Turn } from '../../src/host/actions/update/turn.ts';
import { exitCodes } from '../../src/host/api/cli/exitCodes.ts';
import { keepResult } from '../../src/host/cluster/run-files/selfTest.ts';
import type { SelfTests } from '../../src/host/ports/selfTests.ts';
import { db, installs, local, Updating, updating, web } from './run/updating.ts';

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

describe('an update of all hosts', () => {
  it(
    'takes one host after the other, and no guest restarts',
    updating('with-kernel', async (admin, site) => {
      const { hosts } = await site.order('n2', 'update.preview', {});
      expect(hosts[0]).toMatchObject({
        host: 'n1',
        count: 5,
        reboot: 'expected',
        vms: [{ name: 'web', to: expect.any(String) }],
      });
      await admin.begin();
      await admin.mustEnd();
      expect(admin.events(/begins to (install|reboot)|is reset/)).toEqual(
        ['n1', 'n2', 'n3'].flatMap((host) => [
          `${host} begins to install its updates`,
          `${host} begins to reboot`,
        ]),
      );
      admin.mustHaveRunOn();
      expect(admin.places('web', 'db')).toBe('n1 n2');
      await site.wait(60);
      expect(
        site.mails.filter((subject) => !/shut down: n\d takes over|all its VMs are running/.test(subject)),
      ).toEqual([]);
    }),
  );

  it(
    'moves VMs by their replicas on two hosts with a witness',
    updating(
      'with-kernel',
      async (admin, site) => {
        site.write('web');
        await admin.vmcl('n1', 'replica add web');
        await site.wait(120);
        await admin.begin();
        expect(await admin.mustEnd()).toMatchObject({ mayStop: [] });
        expect(admin.events(/web is off|is reset/)).toEqual([]);
        expect(admin.places('web')).toBe('n1');
      },
      { hosts: ['n1', 'n3'], witness: true, sharesNothing: true, vms: [{ ...web, local: true }] },
    ),
  );

  it(
    'shuts the VMs of a single host down, and starts them again',
    updating(
      'with-kernel',
      async (admin) => {
        expect(await admin.begin()).toMatchObject({ mayStop: [uuidOf('web')] });
        expect((await admin.mustEnd()).hosts).toMatchObject([{ step: 'done', hasRebooted: true }]);
        expect(admin.events(/web (is off|runs)$|begins to (install|reboot)/)).toEqual([
          'n1 web is off',
          'n1 begins to install its updates',
          'n1 begins to reboot',
          'n1 web runs',
        ]);
      },
      { hosts: ['n1'], single: true, vms: [web] },
    ),
  );

  it(
    'stops only a VM that the admin has agreed to',
    updating(
      'without-kernel',
      async (admin, site) => {
        await site.order('n1', 'update.preview', {});
        await expect(site.order('n1', 'update.begin', { mayStop: [] })).rejects.toThrow(
          'files cannot be migrated',
        );
        await admin.begin();
        await admin.mustEnd();
        expect(admin.events(/ (is off|runs)$/)).toEqual(['n1 files is off', 'n1 files runs']);
      },
      { vms: [web, db, local] },
    ),
  );

  it(
    'gives a host up if a VM does not move as the preview has said',
    updating('without-kernel', async (admin, site) => {
      await admin.begin();
      await admin.untilStep('n1', 'checking');
      // No look at the other hosts shows this, so only the migration finds it.
      for (const host of ['n2', 'n3']) Object.assign(site.cluster.host(host).packages, { brokenQemus: [0] });
      await admin.mustStop('emptying waiting waiting', /web cannot be migrated/, /Remove the cause/);
      expect(admin.events(installs)).toEqual([]);
      admin.mustHaveRunOn();
    }),
  );

  it(
    'a cancel lets the host that installs finish its turn',
    updating('without-kernel', async (admin, site) => {
      const { id } = await admin.begin();
      await admin.untilEvent(installs);
      await site.order('n3', 'update.cancel', { id });
      expect((await admin.mustEnd('closed')).hosts.map(({ step }) => step)).toEqual([
        'done',
        'waiting',
        'waiting',
      ]);
      expect(admin.places('web', 'db')).toBe('n1 n2');
    }),
  );

  it(
    'a VM that is still shutting down when the update is given up runs again',
    updating(
      'without-kernel',
      async (admin, site) => {
        site.cluster.options.timing.guestShutdownMs = 60_000;
        const { id } = await admin.begin();
        await admin.until((run) => turnOf(run)?.stoppedVms !== undefined, 1);
        await site.wait(2);
        await site.order('n3', 'update.cancel', { id });
        admin.killAgent('n1');
        await site.wait(240);
        expect(admin.events(/files (is off|runs)$/)).toEqual(['n1 files is off', 'n1 files runs']);
        expect(admin.places('web', 'files')).toBe('n1 n1');
      },
      { vms: [web, db, local] },
    ),
  );

  it(
    'goes on after the agent has died at each step',
    updating('with-kernel', async (admin) => {
      await admin.begin();
      for (const step of ['checking', 'emptying', 'installing', 'proving', 'filling'] as const) {
        await admin.untilStep('n1', step);
        admin.killAgent('n1');
      }
      await admin.mustEnd();
      expect(admin.events(installs)).toHaveLength(3);
      admin.mustHaveRunOn();
    }),
  );
});

describe('other sites', () => {
  it(
    'without shared storage, a host waits until the replicas on the updated one have caught up',
    updating(
      'with-kernel',
      async (admin, site) => {
        for (const { name, host } of [web, db]) {
          site.write(name);
          await admin.vmcl(host, `replica add ${name}`);
        }
        await site.wait(120);
        await admin.begin();
        await admin.untilEvent(/n1 is down for its reboot/);
        const written = [site.write('web'), site.write('db')].flat();
        site.cluster.host('n1').isSlow = true;
        await admin.mustEnd();
        expect(admin.events(/ (is off|is reset|runs)$/)).toEqual([]);
        expect(admin.places('web', 'db')).toBe('n1 n2');
        const running = ['web', 'db'].flatMap((vm) =>
          site.copies(vm).filter(({ runsOn }) => runsOn.length > 0),
        );
        expect(running.map(({ data }) => data.at(-1))).toEqual(written);
      },
      { sharesNothing: true, vms: [web, db].map((vm) => ({ ...vm, local: true })) },
    ),
  );

  it(
    'two hosts without a witness keep their VMs running',
    updating(
      'with-kernel',
      async (admin) => {
        await admin.begin();
        await admin.mustEnd();
        expect(admin.events(/is reset|is fenced/)).toEqual([]);
        admin.mustHaveRunOn();
        expect(admin.places('web', 'db')).toBe('n1 n2');
      },
      { hosts: ['n1', 'n2'] },
    ),
  );

  it('the keeper of ESXi hosts moves on, and fails them over while its own host is out', () =>
    VmwareSite.run({ linux: {}, vms: [{ name: 'app', host: 'e1' }] }, async (site) => {
      const admin = new Updating(site);
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(60);
      offerUpdates(site.cluster, 'with-kernel');
      await admin.begin();
      admin.fault('n1', 'never-returns');
      await admin.untilEvent(/n1 is off/);
      await site.wait(60);
      site.esxi.cutPower('e1');
      await admin.untilEvent(/e2 app runs/);
      site.cluster.powerOn('n1');
      await admin.mustEnd();
      expect(admin.places('app')).toBe('e2');
    }));
});

describe('the proof', () => {
  it(
    'a broken QEMU costs one empty host, and a mended one lets the run go on',
    updating('broken-qemu', async (admin, site) => {
      await admin.begin();
      const run = await admin.mustStop(
        'proving waiting waiting',
        /A plain VM does not start on n1.*symbol lookup/,
        /mended package/,
      );
      expect(admin.events(installs)).toEqual(['n1 begins to install its updates']);
      admin.mustHaveRunOn();
      offerUpdates(site.cluster, 'mended-qemu');
      await admin.mustFinish(run);
      expect(admin.places('web', 'db')).toBe('n1 n2');
    }),
  );

  it(
    'no VM returns if one of them fails its trial start',
    updating('without-kernel', async (admin, site) => {
      await admin.begin();
      await admin.untilEvent(installs);
      site.cluster.host('n1').startFaults.set('web', { kind: 'fails' });
      await admin.mustStop('proving waiting waiting', /web does not start on n1/, /mended package/);
      expect(admin.events(/n1 web arrives/)).toEqual([]);
    }),
  );

  it(
    'only a self-test since the installation counts, and it must pass',
    updating('without-kernel', async (admin, site) => {
      // Embedded hosts have no self-test, so this takes the step in place of the agent.
      const host = site.host('n1');
      const report = (outcome: 'passed' | 'failed'): Promise<void> => {
        const steps = [{ step: 'migration', outcome, milliseconds: 1, cause: 'QEMU has crashed.' }];
        const failed = steps.filter(() => outcome === 'failed');
        return keepResult(host, {
          format: 1,
          fingerprint: 'same',
          report: { at: host.clock.now(), system: {}, steps, denials: [] },
          failed,
        });
      };
      await site.outcome(report('passed'));
      await admin.begin();
      const run = await admin.untilStep('n1', 'proving');
      await site.outcome(site.cluster.agents.stop(admin.bootOf('n1')));
      const selfTests = { fingerprint: async () => 'same', run: () => report('failed') } as SelfTests;
      const turn = new Turn(
        { ...host, selfTests },
        run,
        run.hosts[0] as UpdatedHost,
        new AbortController().signal,
      );
      await expect(site.outcome(prove(turn))).rejects.toThrow(
        'The self-test of n1 has failed at “Live migration”',
      );
    }),
  );

  it(
    'the autostart of a VM that was shut down waits for it',
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.untilEvent(installs);
        site.cluster.host('n1').startFaults.set('web', { kind: 'fails' });
        const run = await admin.mustStop(
          'proving waiting waiting',
          /Still shut down: files/,
          /mended package/,
        );
        expect(admin.places('files')).toBe('off');
        site.cluster.host('n1').startFaults.clear();
        await admin.mustFinish(run);
        expect(admin.places('files')).toBe('n1');
      },
      { vms: [web, db, local] },
    ),
  );
});

it(
  'vmcl update stops no VM unasked, and changes nothing the second time',
  updating(
    'without-kernel',
    async (admin) => {
      const run = (words: string) => admin.vmcl('n3', `update ${words}`);
      expect((await run('status')).code).toBe(exitCodes.notFound);
      expect(await run('preview')).toMatchObject({
        code: 0,
        output: expect.stringContaining('files is shut down meanwhile'),
      });
      expect((await run('begin')).code).toBe(exitCodes.usage);
      expect(await run('begin --yes')).toMatchObject({
        code: exitCodes.refused,
        output: expect.stringContaining('shut down files'),
      });
      admin.fault('n2', 'question');
      const begin = 'begin --yes --json --shut-down files';
      const { id } = JSON.parse((await run(begin)).output) as UpdateRun;
      expect(JSON.parse((await run(begin)).output)).toMatchObject({ id, state: 'running' });
      expect((await run('status')).code).toBe(exitCodes.busy);
      expect(await run('status --wait')).toMatchObject({
        code: exitCodes.failed,
        output: expect.stringContaining('n3 is untouched'),
      });
      expect((await run(begin)).code).toBe(exitCodes.refused);
      admin.fault('n2', 'question', false);
      expect(await run('continue --wait')).toMatchObject({
        code: 0,
        output: expect.stringContaining('All hosts are updated'),
      });
      expect(await run(begin)).toEqual({ code: 0, output: 'null\n' });
    },
    { vms: [web, db, local] },
  ),
);
