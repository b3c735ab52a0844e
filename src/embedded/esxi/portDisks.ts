import type { DiskReader, DiskWriter } from '../../host/ports/vmware.ts';
import { type ChangingDisk } from '../../host/ports/vmware.ts';
import { sleepOn } from '../time/worldClock.ts';
import type { Connection } from './connection.ts';
import { addLink, fileOf, linkOf, mountOf, mustBeNew, newLink, removeFile, storeFor, use } from './files.ts';
import type { Link } from './link.ts';
import { lockOn } from './locks.ts';
import { type Esxi, type EsxiHost, refusal } from './model.ts';
import { haltIfFull } from './power.ts';
import { vmOf } from './registry.ts';

const cloneSteps = 10;

/** The link that a VM writes to is never readable. */
function linkAtRest(host: EsxiHost, file: string): Link {
  const link = linkOf(host, file);
  if (lockOn(mountOf(host, file).store, file) !== undefined)
    throw refusal(host, 'busy', `${file} is locked.`);
  return link;
}

/** Returns the function that lets go. */
function hold(link: Link): () => void {
  let isHeld = true;
  link.readers++;
  return () => {
    if (isHeld) link.readers--;
    isHeld = false;
  };
}

/** Disks that are read, cloned and written through one connection. */
export class PortDisks {
  readonly #esxi: Esxi;
  readonly #connection: Connection;
  readonly #open = new Set<() => void>();

  constructor(esxi: Esxi, connection: Connection) {
    this.#esxi = esxi;
    this.#connection = connection;
  }

  close(): void {
    for (const close of this.#open) close();
  }

  openDisk(id: string, file: string): Promise<DiskReader> {
    return this.#connection.read('api', (host) => {
      const { config, name } = vmOf(host, id);
      if (host.freeLicence && !this.#esxi.switches.freeLicenceReads)
        throw refusal(host, 'not-permitted', 'The free licence does not allow that.');
      if (!host.nfcOn) throw refusal(host, 'unreachable', `NFC on ${host.name} does not answer.`);
      const link = linkAtRest(host, file);
      if (config?.disks.some((disk) => linkOf(host, disk.file).chain.includes(link)) !== true)
        throw refusal(host, 'not-found', `${file} is not a disk of ${name}.`);
      if (config.encrypted) throw refusal(host, 'tool-failed', `${name} is encrypted.`);
      return this.#reader(host, link, 'api');
    });
  }

  openFlatDisk(file: string): Promise<DiskReader> {
    return this.#connection.read('ssh', (host) => {
      const link = linkAtRest(host, file);
      const { store } = mountOf(host, file);
      if (link.parent !== undefined || store.type === 'vsan')
        throw refusal(host, 'tool-failed', `${file} has no flat file.`);
      // Even a frozen link is locked while its VM runs.
      for (const path of store.locks.keys())
        if (lockOn(store, path)?.run.links.some(({ disk }) => disk === link.disk) === true)
          throw refusal(host, 'busy', `${file} is locked.`);
      return this.#reader(host, link, 'ssh');
    });
  }

  #reader(host: EsxiHost, link: Link, way: 'api' | 'ssh'): DiskReader {
    const { size, path } = link;
    const { life } = host;
    const release = hold(link);
    const close = (): void => {
      release();
      forget();
      this.#open.delete(close);
    };
    const forget = this.#connection.caller.life.onEnd(() => {
      const { clock, timing } = this.#esxi;
      if (way === 'api' && timing.deadReaderMs > 0) clock.after(timing.deadReaderMs, close);
      else close();
    });
    this.#open.add(close);
    const check = (): void => {
      if (!this.#open.has(close) || host.life !== life)
        throw refusal(host, 'unreachable', `${path} is closed.`);
      fileOf(host, path);
    };
    const read = (offset: number, length: number): Buffer => {
      check();
      if (offset < 0 || offset + length > size)
        throw refusal(host, 'invalid-input', `${path} ends before that.`);
      return link.read(offset, length);
    };
    return {
      size,
      read: (offset, length) =>
        this.#connection.read(way, () => read(offset, length), length / this.#esxi.timing.bytesPerMs),
      allocated: () =>
        this.#connection.read(way, () => {
          check();
          const isKnown = way === 'api' && mountOf(host, path).store.type === 'vmfs';
          return isKnown ? link.areas() : [{ start: 0, length: size }];
        }),
      close: async () => close(),
    };
  }

  async cloneDisk(
    file: string,
    to: string,
    { signal, onShare }: { signal: AbortSignal; onShare: (share: number) => void },
  ): Promise<void> {
    const connection = this.#connection;
    const clone = await connection.change('ssh', (host) => this.#clone(host, file, to, signal));
    for (;;) {
      await connection.sleep(clone.stepMs, signal);
      const { share, failure } = await connection.read('ssh', () => clone);
      if (failure !== undefined) throw failure;
      onShare(share);
      if (share === 1) return;
    }
  }

  /** Goes on without the caller, until it is aborted or its folder is removed. */
  #clone(host: EsxiHost, file: string, to: string, signal: AbortSignal): Clone {
    const esxi = this.#esxi;
    const source = linkAtRest(host, file);
    const store = mustBeNew(host, to);
    const link = newLink(esxi, to, source.size);
    addLink(esxi, store, link, 0, false);
    const target = fileOf(host, to);
    const { life } = host;
    const clone: Clone = { share: 0, stepMs: source.size / esxi.timing.bytesPerMs / cloneSteps };
    const copy = async (): Promise<void> => {
      for (let step = 1; step <= cloneSteps; step++) {
        await sleepOn(esxi.clock, clone.stepMs, signal);
        fileOf(host, file);
        if (host.life !== life || mountOf(host, to).store.files.get(to) !== target)
          throw refusal(host, 'tool-failed', `The clone of ${file} was interrupted.`);
        const wanted = Math.ceil(source.size / cloneSteps);
        const room = Math.max(0, Math.min(wanted, store.capacity - store.used));
        target.room += room;
        use(esxi, store, room);
        haltIfFull(esxi, store);
        if (room < wanted) throw refusal(host, 'storage', `${store.name} has no space left.`);
        if (step === cloneSteps) for (const each of source.chain.reverse()) link.absorb(each);
        clone.share = step / cloneSteps;
      }
    };
    copy()
      .finally(hold(source))
      .catch((error: unknown) => {
        clone.failure = error as Error;
      });
    return clone;
  }

  createDisk(file: string, size: number): Promise<DiskWriter> {
    return this.#connection.change('ssh', (host) => {
      if (size <= 0 || size % 512 !== 0) throw refusal(host, 'invalid-input', 'A disk has whole sectors.');
      addLink(this.#esxi, mustBeNew(host, file), newLink(this.#esxi, file, size), 0, false);
      return this.#writer(host, file);
    });
  }

  changeDisk(file: string): Promise<ChangingDisk> {
    return this.#connection.read('ssh', (host) => this.#writer(host, file));
  }

  diskStamp(file: string): Promise<{ size: number; at: number }> {
    return this.#connection.read('ssh', (host) => {
      const { size, writtenAt } = linkOf(host, file);
      return { size, at: writtenAt };
    });
  }

  growDisk(file: string, size: number): Promise<void> {
    return this.#connection.change('ssh', (host) => {
      const link = linkAtRest(host, file);
      link.size = Math.max(size, link.size);
      addLink(this.#esxi, storeFor(host, file), link, 0, false);
    });
  }

  removeDisk(file: string): Promise<void> {
    return this.#connection.change('ssh', (host) => {
      for (const path of [file, file.replace(/\.vmdk$/, '-flat.vmdk')])
        removeFile(this.#esxi, mountOf(host, file).store, path);
    });
  }

  #writer(host: EsxiHost, file: string): ChangingDisk {
    const [esxi, connection, link, { life }] = [this.#esxi, this.#connection, linkAtRest(host, file), host];
    const check = (offset: number, length: number): void => {
      if (host.life !== life) throw refusal(host, 'unreachable', `${file} is closed.`);
      if (offset < 0 || offset + length > link.size)
        throw refusal(host, 'invalid-input', `${file} ends before that.`);
      fileOf(host, file);
    };
    const write = (offset: number, bytes: Buffer): void => {
      check(offset, bytes.length);
      const store = storeFor(host, file);
      fileOf(host, file).room += bytes.length;
      link.write(offset, bytes);
      link.writtenAt = 1000 * Math.floor(esxi.clock.now() / 1000);
      use(esxi, store, bytes.length);
      haltIfFull(esxi, store);
    };
    const read = (offset: number, length: number): Buffer => {
      check(offset, length);
      return link.read(offset, length);
    };
    return {
      size: link.size,
      read: (offset, length) =>
        connection.read('ssh', () => read(offset, length), length / esxi.timing.bytesPerMs),
      write: (offset, bytes) =>
        connection.change('ssh', () => write(offset, bytes), bytes.length / esxi.timing.bytesPerMs),
      close: () => connection.read('ssh', () => check(0, 0)),
    };
  }
}

interface Clone {
  share: number;
  stepMs: number;
  failure?: Error;
}
