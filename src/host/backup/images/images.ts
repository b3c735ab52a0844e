import type { StorageEncryption } from '../../../contract/backups/encryption.ts';
import type { XmlElement } from '../../../util/xml.ts';
import type { FitOptions, Fitted } from '../../adapters/linux/libvirt/fit/fit.ts';
import type { LibvirtObjects } from '../../adapters/linux/libvirt/objects/objects.ts';
import type { VmContent } from '../../ports/hypervisor.ts';
import type { Runner } from '../../ports/runner.ts';
import { ownPath } from '../../util/ownPath.ts';
import type { Extent } from './blocks.ts';
import type { Filling } from './fillImage.ts';
import { fillImage, isPlainQcow2 } from './fillImage.ts';
import type { DiskImage, Image, ImageFile, ImageFormat, ServedImage } from './image.ts';
import { backingOptions, canClone, createImage, makeImage, setCowExtentSize } from './makeImage.ts';
import { pacedImage } from './pacedImage.ts';
import type { PaceOfPath } from './paces.ts';
import type { OpenFolding } from './qcow2/fold/openFolding.ts';
import { openChain } from './qcow2/openChain.ts';
import { openImage, serveImage } from './qemuImage.ts';
import { RawImage } from './rawImage.ts';
import type { ImageWriter } from './writers/imageWriter.ts';
import { plainWriter } from './writers/imageWriter.ts';

export interface NewImage {
  folder: string;
  /** Without extension. */
  name: string;
  /** Size of the disk in bytes. */
  size: number;
  /** True if files in this folder can share blocks. */
  clones: boolean;
}

export interface Allocation {
  extents(offset: number, length: number): Promise<Extent[]>;
  close(): Promise<void>;
}

/** Creates and opens images: with QEMU on a Linux host, as plain files on an embedded one. */
export interface Images {
  /** True if files in this folder can share blocks. */
  clones(folder: string): Promise<boolean>;
  /** Tells whether the storage below this folder is encrypted. Never rejects. Undefined on embedded hosts. */
  encryptionOf?(folder: string): Promise<StorageEncryption>;
  /** Prepares a folder for the images of a new point. Only needed if files there can share blocks. */
  prepare(folder: string): Promise<void>;
  /** Begins an image with the content of `before`, or an empty one, for `openWriter`. Uses almost no space. */
  make(image: NewImage, before: ImageFile | undefined): Promise<ImageFile>;
  /** Creates an empty disk at this path. */
  create(file: DiskImage, size: number): Promise<void>;
  /** Makes a disk that nothing has open larger. */
  grow(file: ImageFile, size: number): Promise<void>;
  /**
   * Creates a disk at this path that holds no data yet and reads from its `backing`. Undefined if images
   * cannot build on others here.
   */
  layer?(file: Omit<DiskImage, 'backing'> & { backing: ServedImage }, size: number): Promise<void>;
  /** Only where VMs get restore points without NBD, as on embedded hosts. Rejects if a VM could not read this one. */
  mustServe?(image: ServedImage): Promise<void>;
  /** Tells where an image may hold anything but zeros. Undefined if that cannot be told here. */
  allocation?(file: ImageFile): Promise<Allocation>;
  /** See `isSoundImage`. Undefined on embedded hosts, which have only raw images. */
  isSound?(file: DiskImage): Promise<boolean>;
  open(file: DiskImage, mode: 'r' | 'r+'): Promise<Image>;
  /** See `openStoredImage`. Undefined on embedded hosts, whose images do not build on each other. */
  openChain?(file: ImageFile): Promise<Image>;
  /** See `OpenFolding`. Undefined on embedded hosts too. */
  readonly openFolding?: OpenFolding;
  /** See `openWriter`. Undefined on embedded hosts, which only have `open`, and keep no fingerprints. */
  fill?(file: DiskImage, filling: Filling): Promise<ImageWriter>;
  /** Undefined if VMs can use whatever this program can, as on embedded hosts. */
  readonly forVms?: ForVms;
  /** Format of the disks that VMs get. */
  readonly vmFormat: ImageFormat;
  /** Real path of a file that the hypervisor knows by this path. */
  at(path: string): string;
}

/** Opens an image that `make` has just begun. */
export const openWriter = async (images: Images, file: DiskImage, filling: Filling): Promise<ImageWriter> =>
  (await images.fill?.(file, filling)) ?? plainWriter(await images.open(file, 'r+'));

/** Opens a disk of a restore point for reading. */
export const openStoredImage = (images: Images, file: ImageFile): Promise<Image> =>
  images.openChain?.(file) ?? images.open(file, 'r');

/** Creates an empty disk for a VM, and opens it. */
export async function createWriter(images: Images, file: DiskImage, size: number): Promise<ImageWriter> {
  if (images.fill !== undefined && isPlainQcow2(file)) await (await RawImage.create(file.path, 0)).close();
  else await images.create(file, size);
  return await openWriter(images, file, { size, of: 'vm' });
}

/** As in image headers and on the command line of `qemu-img`. */
const urlOf = ({ socket, name }: ServedImage): string =>
  `nbd+unix:///${encodeURIComponent(name).replaceAll('%2F', '/')}?socket=${socket}`;

/** Images on a Linux host. */
export const qemuImages = (runner: Runner, paceOf: PaceOfPath = async () => undefined): Images => ({
  clones: canClone,
  prepare: (folder) => setCowExtentSize(runner, folder),
  make: makeImage,
  fill: async (file, filling) => await fillImage(runner, file, filling, await paceOf(file.path)),
  create: async (file, size) => {
    if (file.format === 'raw') await (await RawImage.create(file.path, size)).close();
    else await createImage(runner, file, size);
  },
  grow: async ({ path, format }, size) =>
    void (await runner.must(['qemu-img', 'resize', '-q', '-f', format, path, String(size)], {
      timeoutMs: 120_000,
    })),
  layer: ({ backing, ...file }, size) =>
    createImage(runner, file, size, backingOptions(urlOf(backing), 'raw')),
  allocation: async (file) => {
    const chain = file.format === 'qcow2' ? await openChain(runner, file) : undefined;
    if (chain?.allocation !== undefined) return { extents: chain.allocation, close: () => chain.close() };
    await chain?.close();
    const { client, close } = await serveImage(runner, file, 'r', ['--read-only'], 'base:allocation');
    return { extents: (offset, length) => client.extents(offset, length, 'all'), close };
  },
  isSound: async (file) => (await import('./soundImage.ts')).isSoundImage(runner, file),
  open: async (file, mode) => pacedImage(await openImage(runner, file, mode), await paceOf(file.path)),
  openChain: async (file) => pacedImage(await openChain(runner, file), await paceOf(file.path)),
  openFolding: async (file) => {
    const { openFolding } = await import('./qcow2/fold/openFolding.ts');
    return await openFolding(runner, file, await paceOf(file.path));
  },
  vmFormat: 'qcow2',
  at: ownPath,
});

/**
 * What VMs need before they can use the files and sockets that Minime makes for them. Minime is root, and QEMU is
 * not. `xml`: the definition of the VM, which may name a user of its own.
 */
export interface ForVms {
  readonly objects: Pick<LibvirtObjects, 'usedBy' | 'find' | 'create' | 'activate'>;
  /** Adapts a VM of another host to this one. */
  fit(content: VmContent, options: FitOptions): Promise<Fitted>;
  /** Why this host would not define the VM. Undefined if it would. One call at a time on a host. */
  refusalOf(xml: string): Promise<string | undefined>;
  /** Rejects with `not-permitted` unless the VM could use disks that are created in this folder. */
  mustReach(xml: string, folder: string): Promise<void>;
  /** Gives the VM a disk that was just created, and hides it from other users. */
  handOver(xml: string, path: string): Promise<void>;
  /** Makes this host serve restore points on this socket. Rejects unless the VM may connect to it. */
  serve(xml: string, socket: string): Promise<void>;
  /** The value, in base64, of the `<secret>` of a disk. Rejects with `not-found` if this host lacks it. */
  secret(secret: XmlElement): Promise<string>;
  /** Undefined unless the storage pool exists and is a folder. */
  folderOfPool(pool: string): Promise<string | undefined>;
  /** What a definition may ask of this host. `devices`: of QEMU, if it tells. `assumeKvm` saves the seconds of that test. */
  abilities(options?: {
    assumeKvm: boolean;
  }): Promise<{ hasKvm: boolean; devices: ReadonlySet<string> | undefined }>;
  /** What the VM needs to start and this host lacks, in words. `made`: files that will be there by then. */
  lacks(xml: string, made: readonly string[]): Promise<string[]>;
}
