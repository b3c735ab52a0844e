import { dirname, resolve } from 'node:path';

const escaped = (text: string): string =>
  text.replace(
    /["|#\n\r]/g,
    (letter) => `|${letter.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );

export interface DiskSlot {
  /** `scsi0:0`. */
  slot: string;
  /** `scsi0`. */
  controller: string;
  bus: 'scsi' | 'sata' | 'ide' | 'nvme';
  busNumber: number;
  unit: number;
  key: number;
  file: string;
  mode: string;
  /** No lock protects it. */
  shared: boolean;
}

const keys = { scsi: [2000, 16], ide: [3000, 2], sata: [16_000, 30], nvme: [32_000, 15] } as const;

/** The settings of a VM. Keys are in any case. */
export class Vmx {
  readonly #entries = new Map<string, [key: string, value: string]>();

  /** Throws on a line that is no setting, and on a key that comes twice, as ESXi does. */
  constructor(text = '') {
    for (const line of text.split(/\r?\n/)) {
      if (/^\s*(#|$)/.test(line)) continue;
      const [, key, quoted, bare] =
        /^\s*([^\s=]+)\s*=\s*(?:"([^"]*)"|([^\s"]*))\s*(?:#.*)?$/.exec(line) ?? [];
      if (key === undefined || this.get(key) !== undefined)
        throw new SyntaxError(`Bad line in a .vmx: ${line}`);
      const letter = (_: string, code: string): string => String.fromCharCode(Number.parseInt(code, 16));
      this.set(key, (quoted ?? bare ?? '').replace(/\|([0-9a-f]{2})/gi, letter));
    }
  }

  get(key: string): string | undefined {
    return this.#entries.get(key.toLowerCase())?.[1];
  }

  is(key: string): boolean {
    return this.get(key)?.toLowerCase() === 'true';
  }

  number(key: string, otherwise: number): number {
    return Number(this.get(key) ?? otherwise);
  }

  set(key: string, value: string | undefined): void {
    if (value === undefined) this.#entries.delete(key.toLowerCase());
    else this.#entries.set(key.toLowerCase(), [this.#entries.get(key.toLowerCase())?.[0] ?? key, value]);
  }

  entries(): [string, string][] {
    return [...this.#entries.values()];
  }

  /** The devices that are present and whose name matches, such as `ethernet\d+`. */
  devices(pattern: string): string[] {
    const present = new RegExp(`^(${pattern})\\.present$`, 'i');
    return [...this.#entries.keys()]
      .flatMap((key) => (this.is(key) ? (present.exec(key)?.[1] ?? []) : []))
      .sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));
  }

  /** Disks and CD drives on controllers that exist. `path`: of this `.vmx`. */
  drives(path: string): (DiskSlot & { isCd: boolean })[] {
    return this.devices('(?:scsi|sata|ide|nvme)\\d:\\d+').flatMap((slot) => {
      const [controller = '', unit] = slot.split(':');
      const bus = controller.slice(0, -1) as DiskSlot['bus'];
      if (bus !== 'ide' && !this.is(`${controller}.present`)) return [];
      const busNumber = Number(controller.slice(-1));
      const shared =
        this.get(`${slot}.sharing`) === 'multi-writer' ||
        (this.get(`${controller}.sharedBus`) ?? 'none') !== 'none' ||
        this.get('disk.locking')?.toLowerCase() === 'false';
      return {
        slot,
        controller,
        bus,
        busNumber,
        unit: Number(unit),
        shared,
        key: keys[bus][0] + keys[bus][1] * busNumber + Number(unit),
        file: resolve(dirname(path), this.get(`${slot}.fileName`) ?? ''),
        mode: this.get(`${slot}.mode`) ?? 'persistent',
        isCd: /cdrom/i.test(this.get(`${slot}.deviceType`) ?? ''),
      };
    });
  }

  disks(path: string): DiskSlot[] {
    return this.drives(path).filter(({ isCd }) => !isCd);
  }

  toString(): string {
    return this.entries()
      .map(([key, value]) => `${key} = "${escaped(value)}"\n`)
      .join('');
  }
}
