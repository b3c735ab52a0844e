import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { expect } from 'vitest';
import { namesIn } from '../../../src/host/util/filesIfThere.ts';
import type { Backup, BackupSite } from '../backup/site.ts';
import { must } from '../command.ts';
import { sharedMountPoint } from '../names.ts';
import { type ChangingVm, diskBytes } from './changingVm.ts';
import type { Storage } from './storage.ts';

export const today = `${sharedMountPoint}/vmcl.cjs`;
export const unlimited = ['--limit', '0', '--reserve', '100'];

/** Judged by `qemu-img` alone. `content`: a raw file. */
export async function expectImage(image: string, content: string, isMerging = false): Promise<void> {
  const format = image.endsWith('.raw') ? 'raw' : 'qcow2';
  await must(['qemu-img', 'compare', '-f', format, '-F', 'raw', image, content]);
  // The comparison ignores zeros at the end.
  const info: unknown = JSON.parse(await must(['qemu-img', 'info', '--output=json', '-f', format, image]));
  expect(info).toMatchObject({ 'virtual-size': diskBytes });
  // Its reference counts are out of date until the merge is finished.
  if (format === 'qcow2' && !isMerging) await must(['qemu-img', 'check', '-f', format, image]);
}

/** The restore points of one VM in a new repository, and what each must hold. `program` is a path in the host. */
export class Chain {
  /** What `--repository` takes. */
  place: string;
  readonly #site: BackupSite;
  readonly #vm: ChangingVm;
  readonly #folder: string;
  readonly #pointsHere: string;
  readonly #contents = new Map<string, string>();

  constructor(site: BackupSite, vm: ChangingVm, on: Pick<Storage, 'folder' | 'folderHere'>) {
    this.#site = site;
    this.#vm = vm;
    this.#folder = `${on.folder}/repository`;
    this.place = this.#folder;
    this.#pointsHere = `${on.folderHere}/repository/${vm.uuid}`;
  }

  async init(program = today): Promise<void> {
    await this.#site.shell(`node ${program} backup init ${this.#folder} --on-system-disk`);
  }

  /** From now on, the host reaches it through its own sshd, which starts this program. */
  async serveWith(program: string): Promise<void> {
    const site = this.#site;
    const [, hostKey] = (await site.shell('cat /etc/ssh/ssh_host_ed25519_key.pub')).split(/\s/);
    this.place = `ssh://root@${site.lab.host(site.host).address}${this.#folder}#${hostKey}`;
    await site.shell(`set -e; cd /root/.ssh; sed -i '/command=/d' authorized_keys
      node ${program} backup ssh-key '${this.place}' --program ${program} >>authorized_keys`);
  }

  vmcl(program: string, command: string, ...args: string[]): Promise<string> {
    const { lab, host } = this.#site;
    return lab.exec(host, ['node', program, 'backup', command, this.#vm.name, '-r', this.place, ...args]);
  }

  async backUp(program = today, ...options: string[]): Promise<Backup> {
    const backup = JSON.parse(await this.vmcl(program, 'run', '--json', ...unlimited, ...options)) as Backup;
    assert.deepEqual(await this.newPoints(), [backup.name]);
    return backup;
  }

  /** As the agent has it done. Resolves with the answer. */
  async cloneAhead(): Promise<unknown> {
    const params = { folder: this.place, vm: this.#vm.uuid };
    return JSON.parse(await this.#site.work({ name: 'clone-ahead', params }));
  }

  async delete(point: string, program: string): Promise<void> {
    await this.vmcl(program, 'delete', point, '--yes');
    this.#contents.delete(point);
  }

  /** Oldest first. */
  async published(): Promise<string[]> {
    const parts = await this.parts();
    return (await namesIn(this.#pointsHere))
      .filter((name) => !name.startsWith('.') && !parts.includes(name))
      .sort();
  }

  /** The folders that are no restore points: deleted ones whose merge is not finished, and slices of a long backup. */
  async parts(): Promise<string[]> {
    return (await namesIn(this.#pointsHere)).filter((name) =>
      existsSync(`${this.#pointsHere}/${name}/part.json`),
    );
  }

  /** For a point that an interrupted command may have deleted. */
  async forgetIfGone(point: string): Promise<void> {
    if (!(await this.published()).includes(point)) this.#contents.delete(point);
  }

  async drafts(): Promise<string[]> {
    return (await namesIn(this.#pointsHere)).filter((name) => name.startsWith('.new-'));
  }

  /** Those since the last call, which must hold what the guest sees now. Throws if an earlier one is gone. */
  async newPoints(): Promise<string[]> {
    const all = await this.published();
    for (const name of this.#contents.keys()) assert.ok(all.includes(name), `the point ${name} is lost`);
    const added = all.filter((name) => !this.#contents.has(name));
    for (const name of added) this.#contents.set(name, this.#vm.content);
    return added;
  }

  async expectImages(): Promise<void> {
    for (const point of await this.published()) {
      const folder = `${this.#pointsHere}/${point}`;
      const image = (await readdir(folder)).find((name) => /^vda\.(raw|qcow2)$/.test(name));
      await expectImage(
        `${folder}/${image}`,
        this.#contents.get(point) ?? '',
        (await this.parts()).length > 0,
      );
    }
  }

  /** Every point is verified and restored. */
  async expectRestores(program = today): Promise<void> {
    const { name, folder, folderHere, dice } = this.#vm;
    await this.vmcl(program, 'verify');
    for (const point of await this.published()) {
      const format = dice.isHeads() ? 'raw' : 'qcow2';
      await this.#site.shell(`rm -rf ${folder}/restored && mkdir ${folder}/restored`);
      await this.vmcl(
        program,
        'restore',
        '--point',
        point,
        '--into',
        `${folder}/restored`,
        '--format',
        format,
      );
      await expectImage(`${folderHere}/restored/${name}-vda.${format}`, this.#contents.get(point) ?? '');
    }
  }
}
