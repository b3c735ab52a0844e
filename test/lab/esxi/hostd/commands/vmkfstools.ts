import { truncateSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { at, counts, hashOf, switches } from '../host.ts';
import { canonical, datastoreOf, requireSpace, spaceOf } from '../storage/datastores.ts';
import { newCid, readChain, readDescriptor, sector, writeDescriptor } from '../storage/descriptor.ts';
import { createDisk, fileLocked, inPieces, openForReading, removeLink } from '../storage/disk.ts';
import { openFlat } from '../storage/extents.ts';
import { holderOf } from '../storage/locks.ts';
import { Fault } from '../values.ts';
import { type Call, Failure, parseOptions, unknown } from './command.ts';

const known = {
  createvirtualdisk: 'c:',
  clonevirtualdisk: 'i:',
  extendvirtualdisk: 'X:',
  diskformat: 'd:',
  adaptertype: 'a:',
};
const simple = { deletevirtualdisk: 'U', chainConsistent: 'e', dumpmetadata: 'D' };

const reasons: Record<string, string> = {
  FileLocked: 'Failed to lock the file (16392)',
  FileNotFound: 'The system cannot find the file specified (25)',
  FileAlreadyExists: 'The file already exists (39)',
  NoDiskSpace: 'There is not enough space on the file system for the selected operation (13)',
};

function sizeOf(text: string): number {
  const [, digits, unit = ''] = /^(\d+)([kmgt]?)$/i.exec(text) ?? [];
  const size = Number(digits) * 1024 ** (unit === '' ? 0 : 'kmgt'.indexOf(unit.toLowerCase()) + 1);
  if (size >= 2 ** 20 && size % sector === 0) return size;
  throw unknown(`Invalid file length specifier: ${text}`);
}

async function clone(source: string, target: string, thin: boolean, call: Call): Promise<void> {
  call.print(
    `Destination disk format: VMFS ${thin ? 'thin-provisioned' : 'zeroedthick'}\nCloning disk '${source}'...\n`,
  );
  const from = openForReading(canonical(source, call.folder));
  try {
    const { disk } = from;
    if (!thin) requireSpace(target, disk.size);
    const link = createDisk(target, disk.size, thin);
    writeDescriptor({ ...link, cid: switches.cloneKeepsCid ? disk.chain[0].cid : newCid() });
    const to = openFlat(link.extent);
    try {
      const pieces = inPieces(disk.written());
      const began = Date.now();
      const zeros = Buffer.alloc(2 ** 20);
      for (let percent = 1; percent <= 100 && !call.signal.aborted; percent++) {
        const share = (part: number): number => Math.floor((pieces.length * part) / 100);
        const step = pieces.slice(share(percent - 1), share(percent));
        if (step.length > 0)
          requireSpace(
            target,
            step.reduce((sum, { length }) => sum + length, 0),
          );
        for (const { start, length } of step) {
          const bytes = disk.read(start, length);
          if (!bytes.equals(zeros.subarray(0, length))) to.write(bytes, start);
          counts.cloneBytes += length;
          await nextTurn();
        }
        while (Date.now() - began < (switches.cloneMs * percent) / 100 && !call.signal.aborted)
          await sleep(10);
        call.print(`\rClone: ${percent}% done.`);
      }
      call.print('\n');
    } catch (error) {
      removeLink(link);
      throw error;
    } finally {
      to.close();
    }
  } finally {
    from.close();
  }
}

function extend(path: string, size: number): void {
  const link = readDescriptor(path);
  if (holderOf(link.extent) !== undefined) throw fileLocked(path);
  if (size <= link.size)
    throw new Failure('Failed to extend disk : One of the parameters supplied is invalid (1).', 255);
  truncateSync(at(link.extent), size);
  writeDescriptor({ ...link, size });
}

function lockReport(path: string): string {
  const holder = holderOf(path);
  const mode = holder === undefined ? 0 : ['frozen', 'readable'].includes(holder.kind) ? 2 : 1;
  const owner =
    mode === 1
      ? `53a21390-e78f7f00-f805-${hashOf(holder?.host ?? '').slice(0, 12)}`
      : '00000000-00000000-0000-000000000000';
  return `Lock [type 10c00001 offset 0 v 1, hb offset 0\ngen 1, mode ${mode}, owner ${owner} mtime 1\nnum 0 gblnum 0 gblgen 0 gblbrk 0]\n`;
}

export async function vmkfstools(args: string[], call: Call): Promise<void> {
  const { options, rest } = parseOptions(args, { ...known, ...simple });
  const [action, ...more] = [...options.keys()].filter(
    (name) => name !== 'diskformat' && name !== 'adaptertype',
  );
  const [file] = rest;
  const format = options.get('diskformat') ?? 'zeroedthick';
  const isValid =
    more.length === 0 && rest.length === 1 && /^(thin|zeroedthick|eagerzeroedthick)$/.test(format);
  if (
    action === undefined ||
    file === undefined ||
    !isValid ||
    (action !== 'dumpmetadata' && !file.endsWith('.vmdk'))
  ) {
    throw unknown(`Invalid arguments: vmkfstools ${args.join(' ')}`);
  }
  try {
    const path = canonical(file, call.folder);
    if (action === 'clonevirtualdisk') await clone(options.get(action) ?? '', path, format === 'thin', call);
    else if (action === 'createvirtualdisk') {
      const size = sizeOf(options.get(action) ?? '');
      requireSpace(path, format === 'thin' ? 1 : size);
      createDisk(path, size, format === 'thin' && switches.offsetWritesStayThin);
      call.print('\rCreate: 100% done.\n');
    } else if (action === 'extendvirtualdisk') extend(path, sizeOf(options.get(action) ?? ''));
    else if (action === 'deletevirtualdisk') {
      const link = readDescriptor(path);
      if (holderOf(link.extent) !== undefined) throw fileLocked(path);
      removeLink(link);
    } else if (action === 'chainConsistent') {
      readChain(path);
      call.print('Disk chain is consistent.\n');
    } else call.print(lockReport(path));
    spaceOf(datastoreOf(path));
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    const verb = /^(clone|create|delete)/.exec(action)?.[0] ?? 'open';
    throw new Failure(
      `Failed to ${verb} ${verb === 'clone' ? '' : 'virtual '}disk: ${reasons[error.type] ?? error.message}.`,
      255,
    );
  }
}
