import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import type { GuestProbes, GuestSigns, StorageAnswer } from '../../../../ports/guests.ts';
import type { VmDisk } from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { libvirtPaths } from '../paths.ts';
import { linuxKernel } from '../processes/destroy.ts';
import { namesInMemory, readInMemory } from '../processes/processes.ts';
import { Virsh } from '../virsh.ts';
import { readSysfs } from './readSysfs.ts';
import { type GuestStatus, parseStatus } from './statusFile.ts';
import { storageAnswer } from './storageAnswer.ts';

/** Looks at the guests of libvirt. `signs` reads only files in memory, so a guest that sends costs no tool. */
export class LinuxGuests implements GuestProbes {
  readonly #runner: Runner;
  readonly #virsh: Virsh;

  constructor(runner: Runner) {
    this.#runner = runner;
    this.#virsh = new Virsh(runner);
  }

  async signs(): Promise<GuestSigns[]> {
    return namesInMemory(libvirtPaths.running)
      .filter((name) => name.endsWith('.xml'))
      .flatMap((name) => parseStatus(readInMemory(join(libvirtPaths.running, name))) ?? [])
      .filter(({ uuid }) => this.#virsh.shows(uuid))
      .map(({ taps, ...signs }) => ({
        ...signs,
        sent: taps.reduce((sum, tap) => sum + sentThrough(tap), 0),
      }));
  }

  storage(disks: readonly VmDisk[]): Promise<StorageAnswer> {
    return storageAnswer(this.#runner, disks);
  }

  async diskRequests(uuid: string): Promise<number | undefined> {
    const output = await this.#virsh.run(['domstats', '--block', '--nowait', vmUuidSchema.parse(uuid)]);
    const counts = [...output.matchAll(/^ {2}block\.\d+\.(?:rd|wr|fl)\.reqs=(\d+)$/gm)];
    // While another call occupies QEMU, libvirt lists the disks without their counters.
    if (counts.length === 0 && /^ {2}block\.0\./m.test(output)) return undefined;
    return counts.reduce((sum, [, count]) => sum + Number(count), 0);
  }

  async screen(uuid: string): Promise<Buffer> {
    const folder = await mkdtemp(join(tmpdir(), 'minime-screen-'));
    try {
      const file = join(folder, 'screen');
      await this.#virsh.run(['screenshot', vmUuidSchema.parse(uuid), file]);
      return (await import('../screen/picture.ts')).asPng(await readFile(file));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  async crash({ uuid, run, activity, sent }: GuestSigns): Promise<boolean> {
    const processes = (await linuxKernel.processes()).filter((each) => each.uuid === uuid);
    const now = (await this.signs()).find((each) => each.uuid === uuid);
    if (now?.run !== run || now.activity !== activity || now.sent !== sent) return false;
    // After `virsh destroy`, the VM would count as shut down on purpose, and stay off if this agent died now.
    for (const { pid } of processes) linuxKernel.kill(pid);
    return processes.length > 0;
  }
}

/** The host receives from a tap what the guest sends. A macvtap counts as the guest's own card would. */
const sentThrough = ({ name, isMacvtap }: GuestStatus['taps'][number]): number =>
  Number(readSysfs(`/sys/class/net/${name}/statistics/${isMacvtap ? 'tx' : 'rx'}_packets`) ?? 0);
