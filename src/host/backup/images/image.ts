import type { DiskFormat } from '../../../contract/backups/restoreTarget.ts';
import { type Extent } from './blocks.ts';

/** The content of a virtual disk, whatever the file format. */
export interface Image {
  readonly size: number;
  /** `into`: a buffer of at least this length, which the result then uses. Saves allocating a new one. */
  read(offset: number, length: number, into?: Buffer): Promise<Buffer>;
  /** Where it may hold anything but zeros, if that can be told. */
  allocation?: (offset: number, length: number) => Promise<Extent[]>;
  write(offset: number, data: Buffer): Promise<void>;
  /** An image has this if it can turn bytes into zeros without writing them, and free their space. */
  clear?: (offset: number, length: number) => Promise<void>;
  /** Resolves when everything written is on stable storage. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

export type ImageFormat = 'raw' | 'qcow2';

/** An image file with the images it builds on. */
export interface DiskImage {
  path: string;
  format: DiskFormat;
  /** The passphrase, in base64, of a qcow2 image that LUKS encrypts. */
  secret?: string | undefined;
  backing?: ImageFile | undefined;
}

/** An image of a restore point. */
export interface ImageFile extends DiskImage {
  format: ImageFormat;
}

/** A disk of a restore point as this host serves it to its VMs (`../served`), over NBD. */
export interface ServedImage {
  socket: string;
  name: string;
}

/** What a test boot reads from. QEMU gets served disks, the guests of embedded hosts files. */
export type LowerImage = ImageFile | ServedImage;

export const isServed = (image: LowerImage): image is ServedImage => 'socket' in image;
