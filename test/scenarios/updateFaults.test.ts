import assert from 'node:assert/strict';
import { describe, expect, it } from 'vitest';
import { obstaclesOf, turnOf } from '../../src/contract/cluster/update.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { exitCodes } from '../../src/host/api/cli/exitCodes.ts';
import { db, installs, local, updating, web } from './run/updating.ts';

describe('faults', () => {
  it.each([
    ['mirror-fails', 'checking', /503/, /reaches its mirrors/],
    ['lock-held', 'checking', /held by process/, /Do not delete its lock/],
    ['boot-full', 'checking', /no room for the new kernel/, /Remove kernels/],
    ['question', 'installing', /conffile prompt/, /only an admin can answer/],
    ['no-reboot', 'rebooting', /n2 has not rebooted/, /reboot it by hand/],
    ['never-returns', 'rebooting', /n2 has not returned/, /screen of n2/],
  ] as const)(
    '%s stops the run at that host, and it goes on once that is mended',
    (fault, step, told, remedy) =>
      updating('with-kernel', async (admin, site) => {
        await admin.begin();
        admin.fault('n2', fault);
        const run = await admin.mustStop(`done ${step} waiting`, told, remedy);
        admin.mustHaveRunOn();
        admin.fault('n2', fault, false);
        if (fault === 'never-returns') {
          await assert.rejects(site.order('n1', 'update.continue', run), /The cluster lacks n2/);
          site.cluster.powerOn('n2');
          await site.wait(90);
        }
        await admin.mustFinish(run);
        admin.mustHaveRunOn();
        expect(admin.places('web', 'db')).toBe('n1 n2');
      })(),
  );

  it.each(['mirror-fails', 'lock-held', 'boot-full'] as const)('%s shows in the preview', (fault) =>
    updating('with-kernel', async (admin, site) => {
      admin.fault('n2', fault);
      const obstacles = obstaclesOf(await site.order('n1', 'update.preview', {}));
      expect(obstacles).toMatchObject([{ host: 'n2', remedy: expect.stringContaining('n2') }]);
      expect((await admin.vmcl('n1', 'update begin --yes')).code).toBe(exitCodes.refused);
    })(),
  );

  it(
    'a host whose installation has changed nothing gets its VMs back',
    updating(
      'without-kernel',
      async (admin) => {
        await admin.begin();
        await admin.untilStep('n1', 'emptying');
        admin.fault('n1', 'lock-held');
        await admin.mustStop(
          'emptying waiting waiting',
          /n1 has installed nothing/,
          /Do not delete its lock/,
        );
        expect(admin.places('web', 'files')).toBe('n1 n1');
      },
      { vms: [web, db, local] },
    ),
  );

  it(
    'a power cut in the installation is completed by the next attempt',
    updating('without-kernel', async (admin, site) => {
      await admin.begin();
      await admin.untilEvent(installs);
      await site.wait(2);
      site.cluster.reset('n1');
      const run = await admin.mustStop(
        'installing waiting waiting',
        /lost its power during the installation/,
        /journalctl/,
      );
      await site.wait(60);
      await admin.mustFinish(run);
      expect(admin.events(installs)).toHaveLength(4);
      admin.mustHaveRunOn();
    }),
  );

  it(
    'another host dies: the run stops, and its VMs fail over',
    updating('without-kernel', async (admin, site) => {
      await admin.begin();
      await admin.untilStep('n1', 'emptying');
      site.cluster.kill('n2');
      const run = await admin.mustStop('emptying waiting waiting', /n2/, /back/);
      await site.wait(120);
      expect(admin.events(installs)).toEqual([]);
      expect(admin.places('web', 'db')).toMatch(/^n[13] n[13]$/);
      site.cluster.powerOn('n2');
      await site.wait(90);
      await admin.mustFinish(run);
    }),
  );

  it(
    'no host reboots while another one is away',
    updating('with-kernel', async (admin, site) => {
      await admin.begin();
      await admin.untilEvent(installs);
      // No other host can stop the run then, so the one that has the turn must notice it.
      for (const host of ['n2', 'n3']) await site.outcome(site.cluster.agents.stop(admin.bootOf(host)));
      await admin.untilEvent(/n1 has installed/);
      await site.outcome(site.cluster.stopEngine(admin.bootOf('n3')));
      await site.wait(600);
      expect(admin.events(/n1 begins to reboot/)).toEqual([]);
    }),
  );

  it(
    'no host reboots while a VM runs there',
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.untilEvent(installs);
        await site.outcome(site.host('n1').hypervisor.start(uuidOf('files')));
        await admin.mustStop('rebooting waiting waiting', /n1 runs files again/, /Migrate these VMs/);
        expect(admin.places('files')).toBe('n1');
      },
      { vms: [web, db, local] },
    ),
  );

  it(
    'of two admins who begin at once, one is refused',
    updating('without-kernel', async (admin, site) => {
      await site.order('n1', 'update.preview', {});
      const both = ['n1', 'n3'].map((host) =>
        site.call(host, 'update.begin', { mayStop: [], by: `admin of ${host}` }),
      );
      const outcomes = await site.outcome(Promise.allSettled(both));
      expect(outcomes.filter(({ status }) => status === 'rejected')).toMatchObject([
        {
          reason: {
            info: {
              kind: 'conflict',
              cause: expect.stringContaining('admin of'),
              remedy: 'Follow that one.',
            },
          },
        },
      ]);
      await admin.mustEnd();
      expect(admin.events(installs)).toHaveLength(3);
    }),
  );

  it.each(['before the VMs leave', 'before they return'])('a backup that is under way ends %s', (when) =>
    updating('without-kernel', async (admin, site) => {
      site.cluster.options.timing.diskCopyMs = 300_000;
      const request = {
        kind: 'back-up',
        vm: { uuid: uuidOf('web'), name: 'web' },
        repository: 'Main',
      } as const;
      if (when === 'before they return') {
        await admin.begin();
        await admin.untilEvent(installs);
      }
      const on = admin.places('web');
      const id = await site.ask(on, request);
      if (when !== 'before they return') await admin.begin();
      await admin.until((run) => /backup task of web is under way/.test(turnOf(run)?.detail ?? ''));
      expect(await site.task(on, id)).toMatchObject({ state: 'done' });
      await admin.mustEnd();
    })(),
  );
});
