import { statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { holderSchema } from '../../../../src/host/adapters/linux/quorum-disk/holder.ts';
import { foreignOwner } from '../../../../src/host/adapters/linux/quorum-disk/owner.ts';
import { FileHomeDisk } from '../../../../src/host/cluster/quorum-disk/fileHomeDisk.ts';
import { decodeDefinition } from '../../../../src/host/cluster/quorum-disk/format.ts';
import { type DiskKey } from '../../../../src/host/cluster/quorum-disk/signedFile.ts';
import { readLastSync } from '../../../../src/host/cluster/quorum-disk/syncMark.ts';
import { readLastState } from '../../../../src/host/cluster/vmware-access/lastState.ts';
import { configOf } from '../../../../src/host/host.ts';
import { Journal } from '../../../../src/host/vmware/failover/journal.ts';
import { toStored } from '../../../../src/host/vmware/failover/state.ts';
import { KeptFiles } from '../../../../src/host/vmware/keptFiles.ts';
import { bySchema, type Json, linesOf, type Reader, type Sample, whole } from '../sample.ts';

/** `up`: the way from the file to the folder that its reader is given. */
async function diskOf({ host, file, names: [place, home = ''] }: Sample, up = '..'): Promise<DiskKey> {
  const { clusterId, nodeName } = await configOf(host);
  return {
    folder: join(file, up),
    home: place === 'quorum' ? home : nodeName,
    clusterId,
    key: await host.clusterKey(),
  };
}

const homeDisk = async (sample: Sample, up?: string): Promise<FileHomeDisk> =>
  new FileHomeDisk(await diskOf(sample, up));
const keptFiles = async (sample: Sample): Promise<KeptFiles> =>
  new KeptFiles(await diskOf(sample, '../..'), sample.names.at(-2) ?? '');
const unpacked = (data: string): Buffer => gunzipSync(Buffer.from(data, 'base64'));

export const quorumDiskReaders = {
  definition: async ({ host, bytes, json }) => {
    const { format: _format, hmac: _hmac, xml, nvram, tpm, snapshots, devices, ...rest } = json;
    const content = {
      xml,
      tpm: tpm.map(({ path, data }: Json) => ({ path, bytes: unpacked(data) })),
      ...(nvram === null ? {} : { nvram: unpacked(nvram) }),
      ...(devices === undefined ? {} : { devices }),
      ...(snapshots.length === 0
        ? {}
        : { snapshots: snapshots.map(({ kind, data }: Json) => ({ kind, xml: unpacked(data).toString() })) }),
    };
    return [
      decodeDefinition(bytes, await host.clusterKey()),
      { state: 'good', definition: { ...rest, content } },
    ];
  },
  runRecord: whole(async (sample) => {
    const found = await (await homeDisk(sample)).runRecord();
    return found.state === 'good' ? found.value : found;
  }),
  movedVms: whole(async (sample) => ({ format: 1, vms: await (await homeDisk(sample)).moved() })),
  guests: async (sample) => [
    [...(await (await homeDisk(sample)).guests())],
    sample.json.vms.map(({ uuid, home }: Json) => [uuid, home]),
  ],
  failoverJournal: async (sample) => {
    // The journal before the last is there for admins, and has the same format.
    writeFileSync(join(dirname(sample.file), 'journal.jsonl'), sample.bytes);
    const { lines } = await (await homeDisk(sample, '../..')).journal();
    return [lines, linesOf(sample.text).map((line): unknown => JSON.parse(line).body)];
  },
  diskOwner: whole(async (sample) => {
    const { clusterId, home } = await diskOf(sample);
    const owner = { format: 1, clusterId, home } as const;
    return foreignOwner(sample.text, owner, true) ?? owner;
  }),
  diskHolder: bySchema(holderSchema),
  syncMark: async ({ file }) => [await readLastSync(dirname(file)), Math.floor(statSync(file).mtimeMs)],

  vmwareState: whole(async (sample) => {
    const last = await readLastState(await diskOf(sample));
    return last && { format: 1, state: last.state, uuids: [...last.uuids] };
  }),
  vmwareSeen: whole(async (sample) => ({ format: 1, at: await (await keptFiles(sample)).lastSeen() })),
  vmwareVmx: whole(async (sample) => await (await keptFiles(sample)).vmx(sample.stem)),
  vmwareJournal: async (sample) => {
    // The journal keeps its stamp to itself.
    const { stamp: _stamp, ...state } = sample.json;
    return [toStored((await Journal.open(sample.host, await diskOf(sample), [], undefined)).failover), state];
  },
} satisfies Record<string, Reader>;
