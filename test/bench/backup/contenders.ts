import { cp } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { type BenchHost, type BenchVm, ownProgram, type Timed } from './benchHost.ts';

/** A program that backs up one VM to a folder of its own. */
export interface Contender {
  name: 'minime' | 'virtnbdbackup' | 'beside';
  backUp(level: 'full' | 'inc'): Promise<Timed>;
  restore(into: string): Promise<Timed>;
  /** Deletes its backups. */
  forget(): Promise<unknown>;
}

/** This build, virtnbdbackup, and the build that `BENCH_BESIDE` names. */
export async function contendersFor(host: BenchHost, vm: BenchVm): Promise<Contender[]> {
  const both = [await build(host, vm, 'minime', ownProgram), virtnbdbackup(host, vm)];
  const beside = process.env.BENCH_BESIDE;
  if (beside === undefined) return both;
  await cp(dirname(beside), join(host.site.lab.sharedDirectory, 'beside'), { recursive: true });
  const program = `${sharedMountPoint}/beside/${basename(beside)}`;
  // Otherwise each build would replace the code cache of the other.
  await host.site.shell(`sed -i 's|${hostPaths.codeCache}|&-beside|g' ${program}`);
  return [...both, await build(host, vm, 'beside', program)];
}

async function build(
  host: BenchHost,
  vm: BenchVm,
  name: Contender['name'],
  program: string,
): Promise<Contender> {
  const folder = await host.repository(name);
  let point = '';
  return {
    name,
    backUp: async () => {
      const timed = await host.backUp(vm, folder, {}, program);
      if (timed.result.point.stored === 0) throw new Error(`${name} has stored no change`);
      point = timed.result.point.name;
      return timed;
    },
    restore: (into) =>
      host.work(
        'restore',
        { folder, vm: vm.uuid, point, to: { kind: 'images', folder: into, format: 'qcow2' } },
        program,
      ),
    forget: () => host.site.shell(`rm -r ${folder}/${vm.uuid}`),
  };
}

function virtnbdbackup(host: BenchHost, { name }: BenchVm): Contender {
  const folder = `${host.site.repository}/virtnbdbackup`;
  return {
    name: 'virtnbdbackup',
    backUp: (level) => host.rival(`virtnbdbackup -d ${name} -l ${level} -o ${folder}`, folder),
    restore: (into) => host.rival(`virtnbdrestore -a restore -i ${folder} -o ${into}`, into),
    forget: () =>
      host.site.shell(`set -e; rm -r ${folder}
        for each in $(virsh checkpoint-list ${name} --name); do virsh checkpoint-delete ${name} $each; done`),
  };
}
