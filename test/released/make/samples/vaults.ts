import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Bucket, usbAddress } from '../../../../src/contract/backups/vault.ts';
import { allListed } from '../../../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { destroyAll } from '../../../../src/host/backup/targets/vault/stores/destroyAll.ts';
import { systemClock } from '../../../../src/host/ports/clock.ts';
import { dayMs } from '../../../../src/util/units.ts';
import { newSheetKey } from '../../../../src/vault/keys.ts';
import { S3Store } from '../../../../src/vault/s3/s3Store.ts';
import { openGateway } from '../../../lab/s3/gateway.ts';
import { S3Server } from '../../../lab/s3/server.ts';
import { dummyKeys } from '../../../lab/s3/starters.ts';
import { repository } from '../../../lab/vmware/vmwareLab.ts';
import { LabConsole } from '../../../support/labConsole.ts';
import { isDisposable } from '../../formats/paths.ts';
import type { Moment } from '../../formats/recording.ts';
import type { LabRecorder } from './labRecorder.ts';

type Sums = NonNullable<Moment['sums']>;

/** Records a bucket of MinIO in the middle of a copy, and after all its objects were overwritten and deleted. */
export async function recordBucket(recorder: LabRecorder, sums: Sums): Promise<void> {
  const server = await S3Server.start('minio');
  const bucket = await server.makeBucket('vault');
  const store = new S3Store(bucket, systemClock);
  const vault = { name: 'far', sheetKey: newSheetKey() };
  const keep = async (name: string): Promise<void> => {
    const files = await recorder.files();
    const versions = [];
    for (const object of await allListed(store, '')) {
      if (isDisposable(`vault/${object.key}`)) continue;
      const content = object.isMarker ? '' : (await store.get(object, 0, object.bytes)).toString('base64');
      versions.push({ ...object, content, until: object.isMarker ? 0 : await store.lockedUntil(object) });
      // The oldest version of an object is listed last, and that is the one which Minime wrote.
      if (!object.isMarker) files[`vault/${object.key}`] = content;
    }
    recorder.keep(name, { files, sums, vault: { ...vault, versions } });
  };
  // Only a copy that takes more than ten seconds writes a receipt, and its seal ends the draft.
  const line = await slowLine(server.port, [
    { request: 'PUT /vault/data/', wait: () => sleep(11_000) },
    { request: 'PUT /vault/seals/', wait: () => keep('an unfinished copy') },
  ]);
  const { port } = line.address() as AddressInfo;
  const gateway = await openGateway(recorder.lab, { port, folder: server.folder } as S3Server);
  try {
    const address = `${gateway.origin}/vault --certificate ${gateway.certificate}`;
    const secrets = { ...dummyKeys, sheetKey: vault.sheetKey };
    await recorder.output('vault-add', `backup vault add far ${address} --from ${repository} --yes`, {
      secrets,
    });
    for (const vm of ['web', 'secure'])
      await recorder.output('backup-copy-to-vault', `backup copy ${vm} -r ${repository} --to vault://far`);
    await recorder.shell('vmcl backup verify -r vault://far');
    await recorder.output('vault-check', 'backup vault check far');
    await recorder.output('vault-list', 'backup vault list');
    await recorder.output('vault-watch', `backup vault watch ${address}`, { secrets });
    await watchFromConsole(recorder, bucket);
    await destroyAll(store);
    await recorder.output('vault-watch-touched', `backup vault watch ${address}`, { secrets, codes: [2] });
    await keep('a bucket with versions');
  } finally {
    gateway.close();
    line.close();
    await server.stop();
  }
}

/** Passes connections on to `port`, and holds back each of these requests once, in their order. */
async function slowLine(
  port: number,
  stops: { request: string; wait: () => Promise<void> }[],
): Promise<Server> {
  async function* held(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      if (stops[0] !== undefined && chunk.includes(stops[0].request)) await stops.shift()?.wait();
      yield chunk;
    }
  }
  const line = createServer((socket) =>
    pipeline(socket, held, connect(port, '127.0.0.1'), socket, () => undefined),
  );
  await once(line.listen(0, '127.0.0.1'), 'listening');
  return line;
}

async function watchFromConsole(recorder: LabRecorder, bucket: Bucket): Promise<void> {
  const { clusterId } = JSON.parse(await recorder.shell('cat /etc/minime/host.json')) as {
    clusterId: string;
  };
  const uuid = (await recorder.shell('virsh domuuid web')).trim();
  const console_ = await LabConsole.open(recorder.lab);
  try {
    const rules = { ageMs: dayMs, lockMs: dayMs, retired: [randomUUID()], expected: { [uuid]: 'web' } };
    await console_.call('vault.watch', { clusterId, name: 'far', bucket, secrets: dummyKeys, ...rules });
    // A lab console moves the home folder to its own.
    const content = readFileSync(join(homedir(), 'data/vaults.json'), 'base64');
    recorder.keep('a watched vault', { files: { 'console/vaults.json': content } });
  } finally {
    await console_.close();
  }
}

/** Records a vault on a USB disk, first whole, and then after a verification has found damage. */
export async function recordUsbDisk(recorder: LabRecorder, sums: Sums): Promise<void> {
  const { spare } = recorder.lab.devices;
  const disk = randomUUID();
  const vault = { name: 'usb', sheetKey: newSheetKey() };
  const folder = '/mnt/minime-vault';
  await recorder.shell(`mkfs.ext4 -qF -U ${disk} ${spare} 256M`);
  await recorder.output('vault-add-usb', `backup vault add usb ${usbAddress([disk])} --yes`, {
    secrets: { sheetKey: vault.sheetKey },
  });
  await recorder.shell(`vmcl backup copy web -r ${repository} --to vault://usb; mount ${spare} /mnt`);
  recorder.keep('a USB disk', { files: await recorder.files({ vault: folder }), sums, vault });
  await recorder.shell(`shred --exact ${folder}/data/*/*/vda.whole.[0-9]*.age`);
  await recorder.output('backup-verify-vault', 'backup verify -r vault://usb', { codes: [5] });
  recorder.keep('a damaged USB disk', { files: await recorder.files({ vault: folder }), vault });
  await recorder.shell('umount /mnt');
}
