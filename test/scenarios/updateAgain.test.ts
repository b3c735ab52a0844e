import assert from 'node:assert/strict';
import { describe, expect, it } from 'vitest';
import type { BackupJob } from '../../src/contract/backups/backup.ts';
import { leftText, turnOf } from '../../src/contract/cluster/update.ts';
import { offerUpdates } from '../../src/embedded/breakage.ts';
import { endStall, stallDisk } from '../../src/embedded/testing/breakage.ts';
import { repository } from '../../src/embedded/testing/vmwareSite.ts';
import { exitCodes } from '../../src/host/api/cli/exitCodes.ts';
import { db, installs, local, updating, web } from './run/updating.ts';

const alone = { hosts: ['n1'], single: true, vms: [web, local] };
/** A VM without a restore point is due at once. */
const nightly: BackupJob = {
  name: 'Nightly',
  repository: 'Main',
  vms: { kind: 'all', except: [] },
  schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] },
  retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 },
  limit: 0,
  verify: 'no',
};

describe('a run that was closed', () => {
  it(
    'leaves no host unproved for the next one',
    updating('broken-qemu', async (admin, site) => {
      await admin.begin();
      for (let closed = 0; closed < 2; closed++) {
        await site.order('n3', 'update.cancel', await admin.mustEnd('stopped'));
        await admin.vmcl('n1', 'maintenance leave');
        expect((await admin.vmcl('n3', 'update preview')).output).toMatch(/n1: 0 updates.*\n.*not proved/);
        await admin.begin();
      }
      const run = await admin.mustStop('proving waiting waiting', /does not start on n1/, /mended package/);
      expect(admin.events(installs)).toEqual([]);
      offerUpdates(site.cluster, 'mended-qemu');
      await admin.mustFinish(run);
    }),
  );
});

describe('a run that has stopped', () => {
  it.each([
    ['that has the turn', 'n1'],
    ['that waits', 'n3'],
  ])('continues without a host %s, once that is removed', (_, gone) =>
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.untilStep('n1', 'proving');
        site.cluster.kill(gone);
        const run = await admin.mustEnd('stopped');
        await site.wait(120);
        await site.outcome(site.membership.remove(gone));
        await admin.mustFinish(run, 'n2');
        expect(admin.places('web', 'db')).not.toMatch(/off/);
      },
      { hosts: ['n1', 'n2', 'n3', 'n4'] },
    )(),
  );

  it(
    'also updates a host that was added meanwhile',
    updating(
      'without-kernel',
      async (admin, site) => {
        await admin.begin();
        admin.fault('n2', 'mirror-fails');
        const run = await admin.mustEnd('stopped');
        admin.fault('n2', 'mirror-fails', false);
        await site.outcome(site.membership.add('n4'));
        await admin.mustFinish(run);
        expect(site.cluster.host('n4').packages.installed).toEqual(
          site.cluster.host('n1').packages.installed,
        );
      },
      { spare: ['n4'] },
    ),
  );

  it(
    'shuts down again what libvirt has started on a single host',
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.untilEvent(installs);
        site.cluster.reset('n1');
        const run = await admin.mustEnd('stopped');
        await site.wait(60);
        expect(admin.places('web', 'files')).toBe('off n1');
        await admin.mustFinish(run, 'n1');
        expect(admin.places('web', 'files')).toBe('n1 n1');
      },
      alone,
    ),
  );

  it(
    'returns a host to service that had proved itself',
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.until((run) => turnOf(run)?.step === 'filling', 0.01);
        site.cluster.reset('n1');
        const [entry] = (await admin.mustEnd('stopped')).hosts;
        assert.ok(entry?.isOut);
        expect(leftText(entry)).toMatch(/returns to service by itself/);
        await site.wait(240);
        expect(admin.places('web', 'files')).toBe('n1 n1');
      },
      { vms: [web, db, { ...local, autostart: false }] },
    ),
  );
});

describe('an admin who ends the maintenance of the host that has the turn', () => {
  it(
    'is refused while the update runs',
    updating('without-kernel', async (admin) => {
      await admin.begin();
      await admin.untilEvent(installs);
      expect(await admin.vmcl('n3', 'maintenance leave n1')).toMatchObject({
        code: exitCodes.refused,
        output: expect.stringContaining('n1 is being updated'),
      });
      await admin.mustEnd();
    }),
  );

  it(
    'has it emptied again when the update continues',
    updating('without-kernel', async (admin) => {
      await admin.begin();
      admin.fault('n1', 'question');
      const run = await admin.mustEnd('stopped');
      await admin.vmcl('n3', 'maintenance leave n1');
      expect(admin.places('web')).toBe('n1');
      admin.fault('n1', 'question', false);
      await admin.mustFinish(run);
      admin.mustHaveRunOn();
    }),
  );
});

describe('storage that stalls', () => {
  it.each([
    ['checking', / is off$|begins to (install|reboot)/],
    ['installing', /begins to reboot/],
  ] as const)('at the step %s takes the host no further', (step, harm) =>
    updating(
      'with-kernel',
      async (admin, site) => {
        await admin.begin();
        await admin.untilStep('n1', step);
        stallDisk(site.cluster, 'n1');
        const run = await admin.mustEnd('stopped');
        expect(run.failure?.message).toBe('n1 cannot write to its quorum disk.');
        expect(admin.events(harm)).toEqual([]);
        endStall(site.cluster, 'n1');
        await site.wait(60);
        await admin.mustFinish(run);
      },
      { vms: [web, db, local] },
    )(),
  );
});

it(
  'a nightly backup waits until the host is back in service',
  updating(
    'with-kernel',
    async (admin, site) => {
      site.cluster.options.timing.diskCopyMs = 2_400_000;
      site.cluster.options.timing.guestShutdownMs = 90_000;
      await admin.begin();
      await admin.until((run) => turnOf(run)?.stoppedVms !== undefined, 1);
      const settings = { repositories: [{ name: 'Main', folder: repository }], jobs: [nightly] };
      await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
      await site.wait(600);
      expect(admin.places('web', 'files')).toBe('n1 n1');
      await admin.mustEnd();
      const { tasks = [], vms = [] } = (await site.order('n1', 'status', {})).sections.backups ?? {};
      expect(vms.map(({ error }) => error?.message)).toEqual([undefined, undefined]);
      expect(tasks.map(({ state }) => state)).toContain('running');
    },
    alone,
  ),
);

it(
  'a pause says that the update waits, and names the VMs that stay off',
  updating(
    'with-kernel',
    async (admin, site) => {
      await admin.begin();
      await admin.untilEvent(installs);
      await site.order('n3', 'ha.pause', { minutes: 60 });
      await site.wait(120);
      const waits = async () => (await site.health('n3')).problems.filter(({ id }) => id === 'update-paused');
      expect(await waits()).toMatchObject([{ cause: expect.stringContaining('Still shut down: files') }]);
      await site.order('n3', 'ha.resume', {});
      await admin.mustEnd();
      expect([await waits(), admin.places('files')]).toEqual([[], 'n1']);
    },
    { vms: [web, db, local] },
  ),
);
