import { type BackupWorkParams, type BackupWorkResult } from '../../../contract/backups/backupWork.ts';
import { replicaWork } from '../../../contract/backups/replicaWork.ts';
import { sendUnderOverlays } from '../replication/departure.ts';
import { setOwnDisksAside } from '../replication/oldCopies.ts';
import { checkOldDisks, placeOldDisks, settleOldDisks } from '../replication/oldDisks.ts';
import { olderDisk } from '../replication/ownDisks.ts';
import { checkReplica, placeReplica, settleReplica } from '../replication/placing.ts';
import { type Replicating } from '../replication/ports.ts';
import { replicate } from '../replication/sender.ts';
import { takeFromEsxi } from '../replication/takeFromEsxi.ts';
import { mergeTestDisk, placeTestDisk } from '../replication/testMove.ts';
import { retireCopies } from '../replication/upkeep.ts';
import { done } from '../targets/remote/serveCalls.ts';

export type ReplicaWorkers = {
  [K in keyof typeof replicaWork]: (
    params: BackupWorkParams<K>,
    options: { signal: AbortSignal },
  ) => Promise<BackupWorkResult<K>>;
};

export const replicaWorkers = (platform: Replicating): ReplicaWorkers => ({
  replicate: (_, { signal }) => done(replicate(platform, signal)),
  'place-replica': (params) => done(placeReplica(platform, params)),
  'settle-replica': ({ vm }) => done(settleReplica(platform, vm).then(() => settleOldDisks(platform, vm))),
  'check-state': ({ vm, id }) =>
    done(id === undefined ? checkReplica(platform, vm) : checkOldDisks(platform, vm, id)),
  'place-old-disks': (params) => done(placeOldDisks(platform, params)),
  'set-aside': ({ vm }) => done(setOwnDisksAside(platform, vm)),
  'check-own-disks': async ({ vm: uuid }) => {
    const vm = (await platform.host.hypervisor.vms()).find((each) => each.uuid === uuid);
    return { fault: vm && (await olderDisk(platform, vm)) };
  },
  'cover-disks': async (params, { signal }) => ({ pass: await sendUnderOverlays(platform, params, signal) }),
  'take-vmware-replica': (params) => done(takeFromEsxi(platform, params)),
  'place-test-disk': (params) => done(placeTestDisk(platform, params)),
  'merge-test-disk': async (params) => ({ hashes: await mergeTestDisk(platform, params) }),
  'retire-copies': () => done(retireCopies(platform)),
});
