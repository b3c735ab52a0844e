import { join } from 'node:path';
import { deploymentRecordSchema } from '../../../../electron/console/deploy/record.ts';
import { manifestSchema } from '../../../../src/contract/host-api/manifest.ts';
import { readClusterKey, readHostConfig } from '../../../../src/host/adapters/linux/hostConfig.ts';
import { Snapshots } from '../../../../src/host/adapters/linux/libvirt/snapshots/snapshots.ts';
import { readEvents } from '../../../../src/host/adapters/linux/pacemaker/events.ts';
import { lastRunningSchema } from '../../../../src/host/agent/vmsLeftOff.ts';
import { chosenFolder } from '../../../../src/host/api/monitoring/textfile.ts';
import { BackupMemory } from '../../../../src/host/backup/schedule/memory.ts';
import { journalSchema } from '../../../../src/host/backup/schedule/restoreJournal.ts';
import { FlatImage } from '../../../../src/host/backup/targets/replica/flatImage.ts';
import { ReplicaLog } from '../../../../src/host/backup/targets/replica/replicaLog.ts';
import { signingKeys } from '../../../../src/host/backup/targets/repository/key.ts';
import { readJournal } from '../../../../src/host/cluster/history/journal.ts';
import { getRecord } from '../../../../src/host/cluster/history/store.ts';
import { loadHistory } from '../../../../src/host/cluster/load/loadLog.ts';
import { readOutbox } from '../../../../src/host/cluster/notify/outbox.ts';
import { readChannels } from '../../../../src/host/cluster/notify/settings.ts';
import { policyForFailover } from '../../../../src/host/cluster/policy/policyInForce.ts';
import { readPause } from '../../../../src/host/cluster/run-files/pause.ts';
import { readResult } from '../../../../src/host/cluster/run-files/selfTest.ts';
import { readStopTimes } from '../../../../src/host/cluster/run-files/stopTimes.ts';
import { readTrials } from '../../../../src/host/cluster/run-files/trials.ts';
import { readWatchdogTests } from '../../../../src/host/cluster/run-files/watchdogTest.ts';
import { storedPledge } from '../../../../src/host/cluster/survey/pledges.ts';
import { readStopRecord } from '../../../../src/host/cluster/vmware-access/stopRecord.ts';
import { rememberedAutostart } from '../../../../src/host/copies/rememberedAutostart.ts';
import { type Host } from '../../../../src/host/host.ts';
import { keptAutostart } from '../../../../src/host/protection/sync/autostart.ts';
import { rememberedHome } from '../../../../src/host/protection/sync/guestHome.ts';
import { readLate } from '../../../../src/host/protection/sync/lateMoves.ts';
import { readOnDatastore } from '../../../../src/host/replicas/onDatastore.ts';
import { heldReplicas, oldDisks, replicaSources } from '../../../../src/host/replicas/records.ts';
import { replicaSettings } from '../../../../src/host/replicas/settings.ts';
import { readKnownPlaces, readKnownPoints } from '../../../../src/host/store/known-points/recordFiles.ts';
import { readPage } from '../../../../src/host/store/logbook/pages.ts';
import { openMirrorList, storedDiskFile } from '../../../../src/host/store/mirrors/mirrorFiles.ts';
import { ownFile } from '../../../../src/host/store/register/entryFiles.ts';
import { readSurvival } from '../../../../src/host/store/survivor.ts';
import { storedVmList } from '../../../../src/host/wanted/vmLists.ts';
import { bySchema, type Json, linesOf, type NoReader, type Reader, whole } from '../sample.ts';
import { decrypted } from './documents.ts';

/** A host reads its own copies of the settings only while its engine is down. */
const withoutEngine = (host: Host): Host => ({
  ...host,
  engine: { ...host.engine, documents: () => Promise.reject(new Error('The engine is down.')) },
});

const mapKeys = (stored: object | undefined, read: (key: string) => unknown): object =>
  Object.fromEntries(Object.keys(stored ?? {}).map((key) => [key, read(key)]));

export const hostReaders = {
  hostConfig: whole(({ file }) => readHostConfig(file)),
  hostManifest: bySchema(manifestSchema),
  deployment: bySchema(deploymentRecordSchema),
  clusterKey: async ({ file, text }) => [(await readClusterKey(file)).toString('hex'), text.trim()],
  dispatchKeys: { readBy: 'OpenSSH' },

  autostart: whole(async ({ host }) => ({
    format: 1,
    vms: Object.fromEntries(await rememberedAutostart(host)),
  })),
  keptAutostart: async ({ host, stem }) => [(await keptAutostart(host)).find((uuid) => uuid === stem), stem],
  awayMark: { readBy: 'the resource agent, a shell script' },
  armedMark: { readBy: 'the heartbeat, a Perl script' },
  heartbeat: { readBy: 'the heartbeat, a Perl script' },
  backupKey: async ({ host, text }) => [(await signingKeys(host)).at(-1)?.toString('hex'), text.trim()],
  backupMemory: whole(async ({ host, json }) => {
    const memory = await BackupMemory.read(host);
    return {
      known: mapKeys(json.known, (key) => memory.known(key.slice(0, -37), key.slice(-36))),
      uses: mapKeys(json.uses, (id) => memory.usesOf(id)),
      vaults: mapKeys(json.vaults, (name) => memory.vault(name)),
      told: memory.told,
    };
  }),
  copyEntry: whole(({ host, stem }) => ownFile(host, stem)),
  diskCopy: async ({ host, names: [, , , home = ''], stem, text, json }) =>
    stem === 'list'
      ? [await openMirrorList(host, home, text), json]
      : [(await storedDiskFile(host, home, stem))?.toString(), text],
  engineEvents: async ({ file, text }) => [
    await readEvents(file),
    linesOf(text).map((line) => ({ node: line.split('\t')[2] })),
  ],
  guestHome: async ({ host, stem, text }) => [await rememberedHome(host, stem), text],
  events: whole(async ({ host }) => ({ format: 1, ...(await readJournal(host)) })),
  failoverRecord: whole(({ host, stem }) => getRecord(host.paths, stem)),
  keptQuorumDisk: { readBy: 'admins' },
  outdatedCopy: { readBy: 'admins' },
  lastRunning: bySchema(lastRunningSchema),
  lateMoves: whole(({ host }) => readLate(host)),
  load: async ({ host, stem, text }) => {
    const rows = linesOf(text).map((line): Json => JSON.parse(line));
    const figures = async (at: number, vm?: string): Promise<unknown> => {
      const found = (await loadHistory(host, stem === '10' ? 'week' : 'month', vm)).find(
        (row) => row.at === at,
      );
      return [found?.cpuPercent, found?.memoryUsed];
    };
    const read = async ({ at, vms }: Json): Promise<object> => ({
      at,
      host: await figures(at),
      vms: Object.fromEntries(
        await Promise.all(Object.keys(vms).map(async (vm) => [vm, await figures(at, vm)])),
      ),
    });
    return [await Promise.all(rows.map(read)), rows];
  },
  metricsSetting: whole(async ({ host }) => ({ format: 1, folder: await chosenFolder(host) })),
  notificationsCopy: async ({ host, text }) => [
    await readChannels(withoutEngine(host)),
    text === '' ? {} : await decrypted(host, text),
  ],
  outbox: whole(({ host }) => readOutbox(host)),
  pause: whole(({ host }) => readPause(host)),
  knownPlaces: whole(async ({ host }) => ({ places: await readKnownPlaces(host) })),
  logbookPage: whole(({ host, names, stem }) => readPage(host, names.at(-2) ?? '', stem)),
  knownPoints: whole(({ host, names, stem }) => readKnownPoints(host, names.at(-2) ?? '', stem)),
  stopTimes: whole(({ host }) => readStopTimes(host)),
  survivor: whole(({ host }) => readSurvival(host)),
  pledge: whole(({ host, stem }) => storedPledge(host, stem)),
  policyCopy: whole(async ({ host }) => (await policyForFailover(withoutEngine(host))).policy),
  restores: bySchema(journalSchema),
  watchdogTest: whole(({ host }) => readWatchdogTests(host)),
  selfTest: whole(({ host }) => readResult(host)),
  keptSnapshot: async ({ folder, names: [, , uuid = ''], stem, text }) => {
    const folders = { kept: join(folder, 'state/snapshots'), libvirt: folder };
    const all = await new Snapshots({} as never, {} as never, folders).read({ uuid, name: 'any' });
    return [all.find(({ xml }) => xml === text), { kind: stem.split('-')[0], xml: text }];
  },
  trials: whole(({ host }) => readTrials(host)),
  vmList: whole(async ({ host, stem }) => ({ format: 1, ...(await storedVmList(host, stem)) })),
  vmwareSiteStop: whole(({ host }) => readStopRecord(host)),
  workstationMark: { readBy: 'vmware/workstation.system.test.ts, which needs Python and sshd' },

  replicaSettingsCopy: whole(({ host }) => replicaSettings(withoutEngine(host))),
  heldReplica: whole(({ host, stem }) => heldReplicas.read(host, stem)),
  replicaSource: whole(({ host, stem }) => replicaSources.read(host, stem)),
  oldDisks: whole(({ host, stem }) => oldDisks.read(host, stem)),
  replicaLog: async ({ file, bytes, text }) => {
    const log = await ReplicaLog.open(file, bytes.length);
    const jobs = [];
    try {
      for await (const job of log.read('all')) jobs.push(job);
    } finally {
      await log.close(bytes.length);
    }
    return [jobs, [...text.matchAll(/\{"target".*?\}/g)].map(([head]): unknown => JSON.parse(head))];
  },
  replicaOnDatastore: async ({
    host,
    file,
    folder,
    names: [, name = ''],
    bytes,
    json: { keeper: _keeper, ...held },
  }) => {
    const vmware = { readFile: async (path: string) => (path === file ? bytes : '') };
    return [await readOnDatastore({ host, vmware } as never, join(folder, 'vms', name)), held];
  },
  replicaZones: async ({ file, bytes, text }) => {
    const readFile = async (path: string): Promise<Buffer | undefined> => (path === file ? bytes : undefined);
    const vmware = { readFile, changeDisk: async () => ({ size: 1 }) };
    const image = await FlatImage.open(vmware as never, file.replace(/\.used$/, ''), async () => undefined);
    return [await image.allocation(0), [{ length: 256 * 2 ** 20, wanted: !text.startsWith('0') }]];
  },
} satisfies Record<string, Reader | NoReader>;
