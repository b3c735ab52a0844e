import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Files that a release wrote. */
export class FixtureFolder {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  protected copyFiles(): string {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'minime-released-')));
    cpSync(this.folder, folder, { recursive: true });
    return folder;
  }

  discard(): void {
    if (this.folder.startsWith(import.meta.dirname)) throw new Error(`${this.folder} is no copy`);
    rmSync(this.folder, { recursive: true, force: true });
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  has(path: string): boolean {
    return existsSync(this.path(path));
  }

  /** Empty if there is no such folder: Git keeps no empty ones. */
  names(folder: string): string[] {
    return this.has(folder) ? readdirSync(this.path(folder)).sort() : [];
  }

  text(path: string): string {
    return readFileSync(this.path(path), 'utf8');
  }

  lines(path: string): string[] {
    return this.text(path).trim().split('\n');
  }

  /** As it is stored. No schema may come between, since it would drop what the tests must miss. */
  json<T = Record<string, unknown>>(path: string): T {
    return JSON.parse(this.text(path)) as T;
  }
}
