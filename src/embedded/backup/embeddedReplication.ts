import { readFileSync, writeFileSync } from 'node:fs';
import { MinimeError } from '../../contract/errors.ts';
import { type Replication } from '../../host/backup/replication/ports.ts';
import { receiverHere } from '../../host/backup/targets/replica/receiver.ts';
import { type ReplicaPeer, replicaCalls } from '../../host/backup/targets/replica/replicaCalls.ts';
import { type ReplicaStorage } from '../../host/backup/targets/replica/replicaFiles.ts';
import { localStore } from '../../host/backup/targets/replica/store.ts';
import { minuteMs } from '../../util/units.ts';
import { type ClusterParts } from '../clusterParts.ts';
import { fileError } from '../files/fileError.ts';
import { sleepOn } from '../time/worldClock.ts';
import { overlayBitmap } from '../world/bitmaps.ts';
import { Boot, type Guest } from '../world/boot.ts';
import { Life, type Program } from '../world/life.ts';

/** The counterpart of `linuxReplication`. An overlay is only the list of the blocks that it would hold. */
export function embeddedReplication(
  cluster: ClusterParts,
  boot: Boot,
  life: Life,
  storageOn: (boot: Boot, program: Program) => ReplicaStorage,
): Replication {
  const guestOf = (uuid: string): Guest | undefined =>
    cluster.guests.copiesOf(uuid).findLast(({ localTo }) => localTo === boot.host);
  const { dataDisk } = cluster.host(boot.host);
  return {
    reach: async (peer) => await connect(cluster, boot, life, peer, storageOn),
    writeMarks: async () =>
      new Map(
        [...boot.instances.values()].map(({ guest, run }) => [
          guest.name,
          // libvirt gives a VM its new ID when the start begins.
          {
            run: `${boot.id} ${guest.runs.length + Number(run === undefined)}`,
            writes: String(guest.writes ?? 0),
          },
        ]),
      ),
    // An embedded guest has one plain file, and its writes are counted wherever they go.
    mustWriteTo: async () => undefined,
    findVolume: async (source) => source,
    writtenAt: async (path) => {
      const guest = cluster.guests.on(path, boot.host);
      if (guest === undefined) throw fileError('ENOENT', 'stat', path);
      const run = guest.runs.at(-1);
      // A guest without a run may have written until the console last ended, and its replica remembers that.
      const lastWrite = run === undefined ? cluster.madeAt : (run.to ?? cluster.options.clock.now());
      return guest.rolledBackTo ?? lastWrite;
    },
    keepTimeOf: async () => undefined,
    mustTakeWrites: async (folder) => dataDisk?.mustAllow('change', cluster.at(folder, boot.host)),
    // Embedded images are raw, and have no tables that could be damaged.
    mustBeIntact: async () => undefined,
    endTracking: async ({ uuid }, checkpoint) => void guestOf(uuid)?.bitmaps?.delete(checkpoint),
    addOverlays: async (uuid, _disks, kept) => {
      const guest = guestOf(uuid);
      if (guest !== undefined)
        guest.bitmaps = new Map([...(guest.bitmaps ?? [])].filter(([name]) => name.includes(kept))).set(
          overlayBitmap,
          new Set(),
        );
    },
    addImageOverlay: async () => undefined,
    commitOverlays: async (uuid) => void guestOf(uuid)?.bitmaps?.delete(overlayBitmap),
    mergeLive: async (uuid) => void guestOf(uuid)?.bitmaps?.delete(overlayBitmap),
    copyImage: async (from, to) => {
      dataDisk?.mustAllow('write', cluster.at(to, boot.host));
      writeFileSync(cluster.at(to, boot.host), readFileSync(cluster.at(from, boot.host)));
    },
    flatten: async () => undefined,
  };
}

/** Starts a receiver there. Like one behind sshd, it notices only after a while that its sender is gone. */
async function connect(
  cluster: ClusterParts,
  boot: Boot,
  life: Life,
  peer: string,
  storageOn: (boot: Boot, program: Program) => ReplicaStorage,
): Promise<ReplicaPeer> {
  const { clock, timing } = cluster.options;
  const there = cluster.host(peer).boot;
  const lost = async (): Promise<never> => {
    await sleepOn(clock, timing.connectTimeoutMs);
    throw new MinimeError({ kind: 'unreachable', message: `${peer} does not answer.` });
  };
  if (there === undefined || !cluster.reaches(boot, peer)) return await lost();
  const program = cluster.program(there);
  const receiver = receiverHere(localStore(storageOn(there, program)), boot.host, async () =>
    program.life.end(),
  );
  const close = (): void =>
    void clock.after(cluster.reaches(boot, peer) ? 0 : minuteMs, () => receiver.close());
  const travel = async (): Promise<void> => {
    await sleepOn(
      clock,
      [boot.host, peer].some((name) => cluster.host(name).isSlow) ? 6000 : timing.messageMs,
    );
    if (program.life.over || !cluster.reaches(boot, peer)) await lost();
  };
  const ask = async (name: keyof typeof replicaCalls, params: unknown): Promise<unknown> => {
    await travel();

    const answer = new Promise((resolve, reject) => {
      void receiver
        .ask(name, params as never)
        .then(resolve, reject)
        .finally(program.life.onEnd(() => resolve(undefined)));
    });
    await answer.then(travel, travel);
    return await answer;
  };
  program.life.onEnd(life.onEnd(close));
  return { close, ask: (name, params) => life.receive(ask(name, params)) as never };
}
