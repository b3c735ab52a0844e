import { join } from 'node:path';
import { plainImages } from '../../../../src/embedded/backup/plainImages.ts';
import { mediaOf } from '../../../../src/host/backup/restore/kvm/media.ts';
import { attachedOf, contentOf } from '../../../../src/host/backup/restore/kvm/pointContent.ts';
import { sumOf, unpacked } from '../../../../src/host/backup/sources/libvirt/media/keptMedia.ts';
import { vmwareFiles } from '../../../../src/host/backup/sources/vmware/vmFiles.ts';
import { openRepository } from '../../../../src/host/backup/targets/openRepository.ts';
import { readMarker } from '../../../../src/host/backup/targets/repository/folder/place.ts';
import { usesIn } from '../../../../src/host/backup/targets/repository/folder/uses.ts';
import { signingKeys } from '../../../../src/host/backup/targets/repository/key.ts';
import { readBoot, readScreen } from '../../../../src/host/backup/targets/repository/points/bootNotes.ts';
import { type Point, readPoint } from '../../../../src/host/backup/targets/repository/points/points.ts';
import {
  filesOfVm,
  objectsOf,
  sitesOf,
} from '../../../../src/host/backup/targets/repository/points/siteFiles.ts';
import { type NoReader, type Reader, type Sample, whole } from '../sample.ts';

/** Reads a point, and checks its signature. By default it is the point that the sample belongs to. */
async function pointOf(
  { host, folder, names }: Sample,
  [uuid = '', name = ''] = names.slice(1),
): Promise<Point> {
  const repository = await openRepository(
    { host, images: plainImages((path) => path) },
    join(folder, 'repository'),
  );
  return await readPoint(repository, { uuid, name }, await signingKeys(host));
}

const ofPoint = (read: (point: Point) => unknown): Reader =>
  whole(async (sample) => await read(await pointOf(sample)));

/** `path` is that of the sample within its point. */
const bytesOfPoint =
  (read: (point: Point, path: string) => Promise<Buffer | undefined>): Reader =>
  async (sample) => [
    (await read(await pointOf(sample), sample.names.slice(3).join('/')))?.toString('base64'),
    sample.bytes.toString('base64'),
  ];

async function signedManifest(sample: Sample, at: string[]): ReturnType<Reader> {
  const stored = Buffer.from(sample.moment.files[`repository/${at.join('/')}/manifest.json`] ?? '', 'base64');
  return [(await pointOf(sample, at)).manifest, JSON.parse(stored.toString())];
}

export const repositoryReaders = {
  repositoryMarker: whole(async ({ folder }) => ({
    format: 1,
    ...(await readMarker(join(folder, 'repository'))),
  })),
  repositoryReadme: { readBy: 'admins' },
  pointInUse: async ({ folder, file, stem, text }) => {
    const [name, cluster = ''] = text.split('\n');
    const use = (await usesIn(join(folder, 'repository'))).find(({ mark }) => mark === file);
    return [
      use?.user,
      { uuid: stem.split('_')[0], name, ...(cluster === '' ? {} : { cluster: JSON.parse(cluster) }) },
    ];
  },
  pointManifest: (sample) => signedManifest(sample, sample.names.slice(1, 3)),
  ownSignature: (sample) => signedManifest(sample, sample.stem.split('_')),
  pointDisk: { readBy: 'points.system.test.ts, which needs QEMU' },
  pointDomain: bytesOfPoint(async (point) => Buffer.from((await contentOf(point)).xml)),
  pointNvram: bytesOfPoint(async (point) => (await contentOf(point)).nvram),
  pointTpm: bytesOfPoint(
    async (point, path) => (await contentOf(point)).tpm.find((file) => `tpm/${file.path}` === path)?.bytes,
  ),
  pointDevices: ofPoint(async (point) => (await contentOf(point)).devices),
  pointAttached: async (sample) => [
    await attachedOf(await pointOf(sample)),
    [...sample.text.matchAll(/<target dev=.(\w+)/g)].map(([, target]) => ({ target })),
  ],
  pointMediaList: ofPoint(async (point) => ({ media: await mediaOf(point) })),
  pointMedium: async (sample) => {
    const kept = (await mediaOf(await pointOf(sample))).find(
      ({ name }) => `${name}.gz` === sample.names.at(-1),
    );
    return [kept, await sumOf(unpacked(sample.bytes, kept?.size ?? 0))];
  },
  pointObjects: ofPoint(objectsOf),
  pointSite: ofPoint(async (point) => (await sitesOf([point]))[0]),
  pointVmware: bytesOfPoint(async (point, path) => {
    const { vmx, nvram, descriptor, diskUuid } = vmwareFiles;
    const known = [
      vmx,
      nvram,
      ...point.manifest.disks.flatMap(({ target }) => [descriptor(target), diskUuid(target)]),
    ];
    return (await filesOfVm(point)).find((file) => file.path === path && known.includes(path))?.bytes;
  }),
  pointVerified: ofPoint(({ verified }) => verified),
  pointKept: async (sample) => [
    await pointOf(sample),
    sample.json ? { neededUntil: sample.json } : { kept: true },
  ],
  pointBoot: ofPoint(readBoot),
  pointScreen: bytesOfPoint(readScreen),
} satisfies Record<string, Reader | NoReader>;
