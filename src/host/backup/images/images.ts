import type { Runner } from '../../ports/runner.ts';
import type { DiskImage, Image, ImageFile, ImageFormat, ServedImage } from './image.ts';
import {
  backingOptions,
  canClone,
  createQcow2,
  makeImage,
  resizeImage,
  setCowExtentSize,
} from './makeImage.ts';
import { openImage } from './qemuImage.ts';
import { RawImage } from './rawImage.ts';

export interface NewImage {
  folder: string;
  /** Without extension. */
  name: string;
  /** Size of the disk in bytes. */
  size: number;
  /** True if files in this folder can share blocks. */
  clones: boolean;
}

/** Creates and opens images: with QEMU on a Linux host, as plain files on an embedded one. */
export interface Images {
  /** True if files in this folder can share blocks. */
  clones(folder: string): Promise<boolean>;
  /** Prepares a folder for the images of a new point. Only needed if files there can share blocks. */
  prepare(folder: string): Promise<void>;
  /** Creates an image with the content of `before`, or an empty one. Uses almost no space. */
  make(image: NewImage, before: ImageFile | undefined): Promise<ImageFile>;
  /** Creates an empty disk at this path. */
  create(file: DiskImage, size: number): Promise<void>;
  /**
   * Creates a disk at this path that holds no data yet and reads from its `backing`. Undefined if images
   * cannot build on others here.
   */
  layer?(file: Omit<DiskImage, 'backing'> & { backing: ServedImage }, size: number): Promise<void>;
  resize(file: ImageFile, size: number): Promise<void>;
  open(file: DiskImage, mode: 'r' | 'r+'): Promise<Image>;
  /** Undefined if VMs can use whatever this program can, as on embedded hosts. */
  readonly forVms?: ForVms;
  /** Format of the disks that VMs get. */
  readonly vmFormat: ImageFormat;
  /** Real path of a file that the hypervisor knows by this path. */
  at(path: string): string;
}

/** As in image headers and on the command line of `qemu-img`. */
const urlOf = ({ socket, name }: ServedImage): string =>
  `nbd+unix:///${encodeURIComponent(name).replaceAll('%2F', '/')}?socket=${socket}`;

/** Images on a Linux host. */
export const qemuImages = (runner: Runner): Images => ({
  clones: canClone,
  prepare: (folder) => setCowExtentSize(runner, folder),
  make: (image, before) => makeImage(runner, image, before),
  create: async ({ path, format }, size) => {
    if (format === 'raw') await (await RawImage.create(path, size)).close();
    else if (format === 'qcow2') await createQcow2(runner, path, size);
    else await runner.must(['qemu-img', 'create', '-q', '-f', format, path, String(size)]);
  },
  layer: async ({ path, backing }, size) => {
    await createQcow2(runner, path, size, backingOptions(urlOf(backing), 'raw'));
  },
  resize: (file, size) => resizeImage(runner, file, size),
  open: (file, mode) => openImage(runner, file, mode),
  vmFormat: 'qcow2',
  at: (path) => path,
});

/**
 * What VMs need before they can use the files and sockets that Minime makes for them. Minime is root, and QEMU is
 * not. `xml`: the definition of the VM, which may name a user of its own.
 */
export interface ForVms {
  /** Rejects with `not-permitted` unless the VM could use disks that are created in this folder. */
  mustReach(xml: string, folder: string): Promise<void>;
  /** Gives the VM a disk that was just created, and hides it from other users. */
  handOver(xml: string, path: string): Promise<void>;
  /** Makes this host serve restore points on this socket. Rejects unless the VM may connect to it. */
  serve(xml: string, socket: string): Promise<void>;
  /** What the VM needs to start and this host lacks, in words. `made`: files that will be there by then. */
  lacks(xml: string, made: readonly string[]): Promise<string[]>;
}
