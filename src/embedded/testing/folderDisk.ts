import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import type { Mount } from '../../host/ports/machine.ts';
import { fileError } from '../files/fileError.ts';
import type { DataDisk, DataDiskFault } from '../world/dataDisk.ts';
import { localFolder } from '../world/sharedStorage.ts';

/** A data disk whose content is a real folder, which moves away while it is not mounted. */
export class FolderDisk implements DataDisk {
  fault: DataDiskFault | undefined;
  isInFstab = false;
  isMounted = true;
  snapshotAt: number | undefined;
  readonly #mountPoint: string;

  /** `mountPoint` is a real path. */
  constructor(mountPoint: string) {
    this.#mountPoint = mountPoint;
  }

  get mounts(): Mount[] {
    const readOnly = this.fault === 'read-only';
    return this.isMounted ? [{ folder: localFolder, fsType: 'ext4', source: '/dev/vdb1', readOnly }] : [];
  }

  get stopsGuests(): boolean {
    return this.fault === 'dead' || this.fault === 'read-only';
  }

  get writtenBelow(): string[] {
    const folder = this.isMounted ? `${this.#mountPoint}.below` : this.#mountPoint;
    return existsSync(folder) ? readdirSync(folder) : [];
  }

  get #content(): string {
    return this.isMounted ? this.#mountPoint : `${this.#mountPoint}.unmounted`;
  }

  setMounted(isMounted: boolean): void {
    if (isMounted === this.isMounted) return;
    const [hidden, shown] = isMounted ? ['below', 'unmounted'] : ['unmounted', 'below'];
    renameSync(this.#mountPoint, `${this.#mountPoint}.${hidden}`);
    mkdirSync(`${this.#mountPoint}.${shown}`, { recursive: true });
    renameSync(`${this.#mountPoint}.${shown}`, this.#mountPoint);
    this.isMounted = isMounted;
  }

  takeSnapshot(now: number): void {
    replaceFolder(`${this.#mountPoint}.snapshot`, this.#content);
    this.snapshotAt = now;
  }

  rollBack(): void {
    replaceFolder(this.#content, `${this.#mountPoint}.snapshot`);
  }

  mustAllow(access: 'read' | 'change' | 'write', path: string): void {
    if (this.fault === undefined || !this.isMounted || !path.startsWith(this.#mountPoint)) return;
    if (this.fault === 'dead') throw fileError('EIO', access, path);
    if (this.fault === 'read-only' && access !== 'read') throw fileError('EROFS', access, path);
    if (access === 'write') throw fileError('ENOSPC', access, path);
  }
}

function replaceFolder(folder: string, by: string): void {
  rmSync(folder, { recursive: true, force: true });
  cpSync(by, folder, { recursive: true, preserveTimestamps: true });
}
