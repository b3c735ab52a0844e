import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { gone } from '../../cluster/quorum-disk/homeDisk.ts';
import type { WritableDisk } from '../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore } from '../../cluster/quorum-disk/store.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import { commit } from '../../store/homeState.ts';
import { rm } from '../../util/files.ts';
import { findingOf } from '../../util/findingOf.ts';
import { writeFailure } from './findings.ts';

/**
 * Tests this host's quorum disk for the console, which verifies a deployment. It writes a dummy definition,
 * reads it back, checks it and removes it. A failure of the disk is returned as a `problem`.
 */
export async function roundTrip(host: Host): Promise<HostCallResult<'quorumDisk.roundTrip'>> {
  let started = host.clock.elapsed();
  const milliseconds = (): number => Math.round(host.clock.elapsed() - started);
  try {
    await host.exclusively('sync', async () => {
      // The measurement starts again here, so that it excludes the wait for the lock.
      started = host.clock.elapsed();
      await commit(host, {}, (disk) => writeAndReadBack(host, disk));
    });
    return { ok: true, milliseconds: milliseconds() };
  } catch (error) {
    const name = await nodeNameOf(host);
    const code = (error as NodeJS.ErrnoException).code;
    // An error that is neither a `MinimeError` nor a system error is a bug of ours.
    if (!(error instanceof MinimeError) && code === undefined) throw error;
    const problem =
      error instanceof MinimeError
        ? findingOf(error, { id: 'round-trip-failed', severity: 'error', host: name })
        : writeFailure(name, 'the probe', error as NodeJS.ErrnoException);
    return { ok: false, milliseconds: milliseconds(), problem };
  }
}

async function writeAndReadBack(host: Host, disk: WritableDisk | undefined): Promise<void> {
  const { clusterId, nodeName } = await configOf(host);
  await host.quorumDisks.check(nodeName);
  if (disk === undefined) throw gone(nodeName);
  const store = new DefinitionStore(disk);
  await store.prepare();
  const uuid = randomUUID();
  const probe = {
    clusterId,
    host: nodeName,
    uuid,
    name: 'probe',
    savedAt: host.clock.now(),
    hash: uuid,
    memory: 0,
    vcpus: 1,
    autostart: false,
    content: { xml: `<domain><uuid>${uuid}</uuid></domain>`, tpm: [] },
  };
  try {
    await store.write(probe);
    const read = await store.read(uuid);
    if (read.state === 'good' && read.definition.hash === uuid) return;
    throw new MinimeError({
      kind: 'storage',
      message: `What was written to the quorum disk of ${nodeName} did not come back.`,
      cause: read.state === 'good' ? 'It is another definition.' : read.cause,
      remedy: 'Check the storage, and that no other host writes to this disk.',
    });
  } finally {
    await rm(join(disk.folder, 'definitions', `${uuid}.json`), { force: true });
  }
}
