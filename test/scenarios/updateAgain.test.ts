import assert from 'node:assert/strict';
import { describe, expect, it } from 'vitest';
import type { BackupJob } from '../../src/contract/backups/backup.ts';
import { leftText, turnOf } from '../../src/contract/cluster/update.ts';
import { offerUpdates } from '../../src/embedded/breakage.ts';
import { endStall, stallDisk } from '../../src/embedded/testing/breakage.ts';
import { repository } from '../../src/embedded/testing/vmwareSite.ts';
import { db, installs, local, updating, web } from './run/updating.ts';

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
