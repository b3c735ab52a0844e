import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Transfer } from '../../bulk/transfer.ts';
import type { Virsh } from '../virsh.ts';

/** MiB per second and milliseconds, the units of virsh. */
interface Settings {
  speed: number;
  downtime: number;
}

const commands = { speed: 'migrate-setspeed', downtime: 'migrate-setmaxdowntime' } as const;

/** The speed and the allowed pause of one migration. A lower speed or a longer pause that the VM has already is kept. */
export class Tuning {
  readonly #virsh: Virsh;
  readonly #uuid: string;
  readonly #transfer: Transfer;
  readonly #own: Settings;
  readonly #now: Settings;
  readonly #changed = new Set<keyof Settings>();
  /** True if the rule for bulk traffic holds the migration back. */
  isLimited = false;

  private constructor(virsh: Virsh, uuid: string, transfer: Transfer, own: Settings) {
    this.#virsh = virsh;
    this.#uuid = uuid;
    this.#transfer = transfer;
    this.#own = own;
    this.#now = { ...own };
  }

  static async read(virsh: Virsh, uuid: string, transfer: Transfer): Promise<Tuning> {
    const speed = Number(await virsh.run(['migrate-getspeed', uuid]));
    const downtime = Number(await virsh.run(['migrate-getmaxdowntime', uuid]));
    return new Tuning(virsh, uuid, transfer, { speed, downtime });
  }

  /** For `virsh migrate`. libvirt copies the disks before the memory, all at once, and each at this speed. */
  async firstArguments(disks: number): Promise<string[]> {
    this.#now.speed = await this.#speed(0, Math.max(1, disks));
    return this.isLimited ? ['--bandwidth', String(this.#now.speed)] : [];
  }

  /** `bytes`: sent since the last call. `pauseMs`: undefined for the VM's own. */
  async adjust(bytes: number, sendsMemory: boolean, pauseMs: number | undefined): Promise<void> {
    const speed = await this.#speed(bytes, 1);
    // Until then, libvirt keeps the speed with which it has begun to copy the disks.
    if (!sendsMemory) return;
    await this.#set('speed', speed);
    await this.#set('downtime', Math.max(this.#own.downtime, pauseMs ?? 0));
  }

  /** For a VM that has stayed. libvirt undoes our changes itself, except one that came just after the end. */
  async undo(): Promise<void> {
    for (const name of this.#changed) await this.#set(name, this.#own[name]);
  }

  async #speed(bytes: number, streams: number): Promise<number> {
    const limit = (await this.#transfer.limit(bytes)) ?? Number.POSITIVE_INFINITY;
    // To libvirt, 0 means no limit.
    const speed = Math.max(1, Math.floor(limit / streams / MiB));
    this.isLimited = speed < (this.#own.speed || Number.POSITIVE_INFINITY);
    return this.isLimited ? speed : this.#own.speed;
  }

  async #set(name: keyof Settings, value: number): Promise<void> {
    if (value === this.#now[name]) return;
    this.#changed.add(name);
    try {
      await this.#virsh.run([commands[name], this.#uuid, String(value)]);
      this.#now[name] = value;
    } catch (error) {
      // The VM has left, or libvirt is busy with it. The next look tries again.
      if (!(error instanceof MinimeError)) throw error;
    }
  }
}
