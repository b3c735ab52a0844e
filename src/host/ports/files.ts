/**
 * How host code accesses the files of a host and of its quorum disks. Uses the file system of the operating
 * system without following symbolic links, except for the folders of embedded hosts, where disks can be full,
 * hosts dead and time virtual.
 */
export interface OpenFile {
  stat(): Promise<FileStat>;
  readFile(): Promise<Buffer>;
  readFile(encoding: 'utf8'): Promise<string>;
  /** Only files of the operating system have it. */
  read?(into: Buffer, offset: number, length: number, position: number): Promise<{ bytesRead: number }>;
  /** Only files of the operating system have it. */
  chmod?(mode: number): Promise<void>;
  writeFile(data: string | Uint8Array): Promise<void>;
  appendFile(data: string | Uint8Array): Promise<void>;
  write(bytes: Uint8Array, offset: number, length: number, position: number | null): Promise<unknown>;
  truncate(length?: number): Promise<void>;
  utimes(accessed: number | Date, modified: number | Date): Promise<void>;
  datasync(): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Times in Unix milliseconds. */
export interface FileStat {
  size: number;
  mtimeMs: number;
  ctimeMs: number;
  ino: number;
  /** Number of hard links. */
  nlink: number;
  isFile(): boolean;
  isDirectory(): boolean;
}

export interface Files {
  /** `flags` and `mode` as for open(2). */
  open(path: string, flags: string | number, mode?: number): Promise<OpenFile>;
  readFile(path: string): Promise<Buffer>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  readdir(path: string): Promise<string[]>;
  stat(path: string): Promise<FileStat>;
  mkdir(path: string, options?: { recursive?: boolean; mode?: number }): Promise<unknown>;
  rename(from: string, to: string): Promise<void>;
  rm(path: string, options?: { force?: boolean; recursive?: boolean }): Promise<void>;
}
