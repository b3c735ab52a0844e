import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../electron/console/ssh/testing/sshd.ts';
import { GiB } from '../../../src/util/units.ts';
import { must } from '../command.ts';

export const dummyKeys = { accessKey: 'minime-lab', secretKey: 'minime-lab-secret' };
export const cephPackages = ['ceph-mon', 'ceph-osd', 'radosgw'];
const { accessKey, secretKey } = dummyKeys;

interface Start {
  port: number;
  folder: string;
  alsoOn: string | undefined;
  serve: (argv: readonly string[], env?: Record<string, string>) => void;
  fromCondaForge: (name: string, program: string) => Promise<string>;
}

/** One monitor, and one disk in memory. */
async function ceph({ port, folder, alsoOn, serve }: Start): Promise<void> {
  const monitor = `[v2:127.0.0.1:${await freePort()}]`;
  const fsid = randomUUID();
  const disk = randomUUID();
  const settings = {
    fsid,
    mon_host: monitor,
    public_addr: '127.0.0.1',
    ...Object.fromEntries(['cluster', 'service', 'client'].map((who) => [`auth_${who}_required`, 'none'])),
    ...Object.fromEntries(['size', 'pg_num', 'pgp_num'].map((what) => [`osd_pool_default_${what}`, 1])),
    ...Object.fromEntries(['mon', 'osd', 'rgw'].map((who) => [`${who}_data`, join(folder, who)])),
    ms_mon_client_mode: 'crc',
    mon_data_avail_crit: 0,
    osd_crush_chooseleaf_type: 0,
    osd_objectstore: 'memstore',
    memstore_device_bytes: 16 * GiB,
    run_dir: folder,
    crash_dir: folder,
    log_file: join(folder, 'log'),
    mon_cluster_log_file: '/dev/null',
    rgw_frontends: `beast endpoint=127.0.0.1:${port}${alsoOn === undefined ? '' : ` endpoint=${alsoOn}:${port}`}`,
  };
  const file = join(folder, 'ceph.conf');
  await writeFile(
    file,
    `[global]\n${Object.entries(settings)
      .map(([name, value]) => `${name} = ${value}\n`)
      .join('')}`,
  );
  const tool = (...argv: string[]): string[] => [...argv, '--conf', file];
  const map = join(folder, 'monitors');
  await mkdir(join(folder, 'osd'));
  await must(tool('monmaptool', '--create', '--addv', 'a', monitor, '--fsid', fsid, map));
  await must(tool('ceph-mon', '--mkfs', '-i', 'a', '--monmap', map));
  serve(tool('ceph-mon', '-f', '-i', 'a'));
  await must(tool('ceph', 'osd', 'new', disk));
  await must(tool('ceph-osd', '-i', '0', '--mkfs', '--osd-uuid', disk));
  serve(tool('ceph-osd', '-f', '-i', '0'));
  await must(
    tool(
      'radosgw-admin',
      'user',
      'create',
      '--uid=lab',
      '--display-name=lab',
      `--access-key=${accessKey}`,
      `--secret=${secretKey}`,
    ),
  );
  serve(tool('radosgw', '-f'));
}

async function minio({ port, serve, fromCondaForge }: Start): Promise<void> {
  serve([await fromCondaForge('minio-server', 'minio'), 'server', `--address=127.0.0.1:${port}`, 'data'], {
    MINIO_ROOT_USER: accessKey,
    MINIO_ROOT_PASSWORD: secretKey,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
  });
}

async function seaweedfs({ port, folder, serve, fromCondaForge }: Start): Promise<void> {
  const program = await fromCondaForge('seaweedfs', 'weed');
  await writeFile(
    join(folder, 'users.json'),
    JSON.stringify({ identities: [{ name: 'lab', credentials: [dummyKeys], actions: ['Admin'] }] }),
  );
  const names = [
    's3.port',
    's3.port.grpc',
    ...['master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]),
  ];
  const ports = new Set([port]);
  while (ports.size < names.length) ports.add(await freePort());
  serve([
    ...[
      program,
      'server',
      `-dir=${folder}`,
      '-ip=127.0.0.1',
      '-ip.bind=127.0.0.1',
      '-master.telemetry=false',
    ],
    ...[
      '-master.volumeSizeLimitMB=256',
      '-volume.max=200',
      '-s3',
      '-s3.port.iceberg=0',
      '-s3.config=users.json',
    ],
    ...[...ports].map((number, index) => `-${names[index]}=${number}`),
  ]);
}

/** It accepts locks, and deletes all the same. */
async function rclone({ port, folder, serve, fromCondaForge }: Start): Promise<void> {
  await mkdir(join(folder, 'data'));
  serve([
    await fromCondaForge('rclone', 'rclone'),
    'serve',
    's3',
    `--addr=127.0.0.1:${port}`,
    `--auth-key=${accessKey},${secretKey}`,
    'data',
  ]);
}

export const starters = { ceph, minio, seaweedfs, rclone };
export type S3Kind = keyof typeof starters;
