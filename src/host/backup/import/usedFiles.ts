import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { listOf } from '../../../vmware/imported.ts';
import { oneOf } from '../../../vmware/patterns.ts';
import { cannotBeRead, openVmdk, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { nameFor, type SourceFile, type SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { headOf, markIn } from './formats.ts';

/** What VMware and desktops leave in a folder. */
const isLitter = oneOf(
  '._* .DS_Store Thumbs.db caches *.(log|hlog|vmsd|vmxf|vmx~|lck|scoreboard|plist) *-(ctk.vmdk|aux.xml)',
);

/** Opens the files that a VM names, and keeps account of them. */
export class UsedFiles {
  readonly opened: SourceFile[] = [];
  readonly #files: SourceFiles;
  readonly #isArchive: boolean;
  readonly #names = new Set<string>();
  readonly #count = { extents: 0 };

  constructor(files: SourceFiles, isArchive: boolean) {
    this.#files = files;
    this.#isArchive = isArchive;
  }

  /** Refuses a file that is named twice: on two datastores, the disks of one VM often have the same name. */
  async open(written: string): Promise<SourceFile> {
    const name = nameFor(this.#files, written);
    if (this.#names.has(name)) {
      throw new MinimeError({
        kind: 'conflict',
        message: `The drives of the VM use two files that are called ${name}, or one file twice.`,
        remedy: `Give each its own name in ${this.#files.place}, and in the file that refers to it.`,
      });
    }
    const file = await this.#files.open(name);
    this.#names.add(name);
    this.opened.push(file);
    return file;
  }

  /** For data without a header. A folder may hold files of the host too, which a foreign VM must not get to read. */
  mustEndIn(name: string, ...endings: string[]): void {
    if (this.#isArchive || endings.some((one) => name.toLowerCase().replace(/\.gz$/, '').endsWith(one)))
      return;
    throw new MinimeError({
      kind: 'invalid-input',
      message: `The VM asks for the data in ${name}, which does not end in ${endings.join(' or ')}.`,
      cause: 'It may be a file of this host, which the guest could then read.',
      remedy: 'If it belongs to the VM, rename it, also in the file that refers to it.',
    });
  }

  async vmdk(top: SourceFile): Promise<SourceDisk> {
    const mark = markIn(await headOf(top)) ?? 'VMDK';
    if (mark !== 'VMDK')
      throw cannotBeRead(top.name, `Its format is ${mark}, not VMDK.`, 'Unpack it, or convert it to VMDK.');
    return await openVmdk(top, (written) => this.partOfVmdk(written), this.#count);
  }

  /** An extent or a parent. */
  async partOfVmdk(written: string): Promise<SourceFile> {
    const file = await this.open(written);
    this.mustEndIn(file.name, '.vmdk');
    return file;
  }

  /** Names the files that were not opened. `listed`: those that a package says it has. */
  leftOut(vm: string, listed: readonly string[] = []): Finding[] {
    const own = new Set([...listed, ...(this.#isArchive ? this.#files.names : [])]);
    const folded = (name: string): string => name.normalize().toLowerCase();
    const used = new Set([...this.#names].flatMap((name) => [name, name.replace(/\.0{9}$/, '')]).map(folded));
    const names = [...own, ...this.#files.names].filter(
      (name) =>
        name !== '' &&
        !name.startsWith('._') &&
        !used.has(folded(name)) &&
        (own.has(name) || !isLitter(name)),
    );
    if (names.length === 0) return [];
    const mayMatter = names.some((name) => own.has(name) && !/\.(?:nvram|cert)$|^pad$/i.test(name));
    const meanings = [
      names.some((name) => /nvram$/i.test(name))
        ? 'The .nvram has the settings, boot entries and keys of the old firmware.'
        : [],
      names.some((name) => /\.cert$/i.test(name)) ? 'Minime does not check the signature in the .cert.' : [],
    ];
    return [
      {
        id: 'vmware-files-left-out',
        severity: mayMatter ? 'warning' : 'info',
        subject: vm,
        title: `${vm} does not get these files: ${listOf(names)}.`,
        cause: meanings.flat().join(' ') || undefined,
      },
    ];
  }
}
