import { hostSurveySchema } from '../../../../src/contract/host-api/survey.ts';
import { orderSchema } from '../../../../src/host/actions/shutdown/orderThroughEngine.ts';
import { readBackupSettings } from '../../../../src/host/backup/schedule/settings.ts';
import { readVaultSettings } from '../../../../src/host/backup/targets/vault/settings.ts';
import { drillOf } from '../../../../src/host/cluster/history/drillMark.ts';
import { unseal } from '../../../../src/host/cluster/notify/seal.ts';
import { readChannels } from '../../../../src/host/cluster/notify/settings.ts';
import { readAcknowledged } from '../../../../src/host/cluster/policy/acknowledged.ts';
import { readFenceTested, readMaintenance } from '../../../../src/host/cluster/policy/notes.ts';
import { readPolicy } from '../../../../src/host/cluster/policy/policy.ts';
import { updateRecord } from '../../../../src/host/cluster/policy/updateTurn.ts';
import { upsSetting } from '../../../../src/host/cluster/policy/ups.ts';
import { readDiskNote } from '../../../../src/host/cluster/quorum-disk/diskNote.ts';
import { questionSchema } from '../../../../src/host/cluster/survey/throughEngine.ts';
import { heldAutostarts } from '../../../../src/host/cluster/vmware-access/autostart.ts';
import { pendingRestarts } from '../../../../src/host/cluster/vmware-access/restarts.ts';
import { kvmMoves, vmwareSettings } from '../../../../src/host/cluster/vmware-access/settings.ts';
import { lockSchema } from '../../../../src/host/failover/kvm/round/clusterLock.ts';
import { alarmedHosts } from '../../../../src/host/failover/shared/alarm.ts';
import { type Host } from '../../../../src/host/host.ts';
import { replicaDocument } from '../../../../src/host/replicas/settings.ts';
import { unsentRecord } from '../../../../src/host/store/mirrors/unsentRecords.ts';
import { boardOf } from '../../../../src/host/vmware/failover/bmc.ts';
import { failoverCommands } from '../../../../src/host/vmware/failover/commands.ts';
import { bySchema, type Json, type NoReader, type Reader, type Sample, whole } from '../sample.ts';

export const decrypted = async (host: Host, text: string): Promise<unknown> =>
  JSON.parse(unseal(text, await host.clusterKey()) ?? '');

/** Returns the host or the revision that the name of a document ends with. */
const suffixOf = ({ stem }: Sample): string => stem.slice(stem.indexOf('-') + 1);

/** Readers take the highest revision, and a moment may also have the one before it. */
const aloneIn = ({ host, names: [, name = ''], text }: Sample): Host => ({
  ...host,
  engine: {
    ...host.engine,
    documents: async (prefix) => new Map(name.startsWith(prefix) ? [[name, text]] : []),
  },
});

const shared = (document: { read(engine: Host['engine']): unknown }): Reader =>
  whole((sample) => document.read(aloneIn(sample).engine));

export const documentReaders = {
  acknowledged: whole((sample) => readAcknowledged(aloneIn(sample))),
  alarm: async (sample) => [[...(await alarmedHosts(aloneIn(sample)))], [suffixOf(sample)]],
  backupSettings: whole((sample) => readBackupSettings(aloneIn(sample))),
  diskNote: whole(async (sample) => {
    const note = await readDiskNote(aloneIn(sample).engine, suffixOf(sample));
    return note && { ...note, definitions: Buffer.from(note.definitions.join(''), 'hex').toString('base64') };
  }),
  drill: whole((sample) => drillOf(sample.host.engine, [suffixOf(sample)], sample.moment.at)),
  esxiAutostart: shared(heldAutostarts),
  esxiBoards: async (sample) => [
    await Promise.all(sample.json.sealed.map(([name]: Json) => boardOf(aloneIn(sample), name))),
    await Promise.all(sample.json.sealed.map(([, text]: Json) => decrypted(sample.host, text))),
  ],
  esxiOrders: shared(failoverCommands),
  failoverLock: bySchema(lockSchema),
  fenceTested: whole(({ host }) => readFenceTested(host)),
  reportedGap: { readBy: 'nobody, since only its name counts' },
  sentSummary: { readBy: 'nobody, since only its name counts' },
  kvmMoves: shared(kvmMoves),
  maintenance: whole(async (sample) => (await readMaintenance(sample.host))[suffixOf(sample)]),
  notifications: async (sample) => [
    await readChannels(aloneIn(sample)),
    await decrypted(sample.host, sample.text),
  ],
  update: shared(updateRecord),
  ups: shared(upsSetting),
  policy: whole((sample) => readPolicy(aloneIn(sample))),
  question: whole(({ names, json }) =>
    (names[1]?.includes('.') ? hostSurveySchema : questionSchema).parse(json),
  ),
  replicaSettings: shared(replicaDocument),
  siteStopOrder: bySchema(orderSchema),
  vmwareRestarts: shared(pendingRestarts),
  unsentRunRecords: async (sample) => {
    const homes = Object.entries<Json>(sample.json.homes);
    const read = homes.map(([home, kept]) =>
      unsentRecord(aloneIn(sample), home, { ...kept, number: kept.number - 1 }),
    );
    return [await Promise.all(read), homes.map(([, { signed }]): unknown => signed)];
  },
  vaultSettings: async (sample) => [
    await Promise.all(sample.json.vaults.map(({ name }: Json) => readVaultSettings(aloneIn(sample), name))),
    await Promise.all(sample.json.vaults.map(({ sealed }: Json) => decrypted(sample.host, sealed))),
  ],
  vmwareSettings: shared(vmwareSettings),
  witnessAlarm: { readBy: 'the agent, which only looks whether it exists' },
} satisfies Record<string, Reader | NoReader>;
