import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { at, changed, hashOf, hostName, product, record, switches, until } from '../host.ts';
import { datastoreOf, isAccessible, spaceOf } from '../storage/datastores.ts';
import { readChain, spaced } from '../storage/descriptor.ts';
import { isBeingRead } from '../storage/disk.ts';
import { holderOf, Locks, type Use } from '../storage/locks.ts';
import { Fault, faultMessages, invalidArgument, invalidState, simple } from '../values.ts';
import { type Config, configOf, readSnapshots, readVmx, type Snapshot } from './config.ts';
import { Guest } from './guest.ts';
import { LiveDisk } from './liveDisk.ts';
import { type Question, questionOf } from './questions.ts';
import type { Vmx } from './vmx.ts';

/** In the `.vmx` of a guest without an agent that is to count as having Tools. */
export const toolsKey = 'guestinfo.lab.tools';

/** One registration of a VM. */
export class Vm {
  readonly id: string;
  readonly path: string;
  /** Undefined while it is invalid. */
  config: Config | undefined;
  snapshots: Snapshot[] = [];
  lastUid = 0;
  question: (Question & { settle(choice: string): void }) | undefined;
  /** Undefined while it is off. */
  startedAt: Date | undefined;
  /** Undefined also if its disk has nothing to boot. */
  guest: Guest | undefined;
  disks: LiveDisk[] = [];
  readonly #locks = new Locks();
  #spaceCheckedAt = 0;

  constructor(id: string, path: string) {
    this.id = id;
    this.path = path;
    this.load();
  }

  get name(): string {
    return this.config === undefined
      ? this.path
      : (this.config.vmx.get('displayName') ?? basename(this.path, '.vmx'));
  }

  get isOn(): boolean {
    return this.startedAt !== undefined;
  }

  get showsOn(): boolean {
    return this.isOn || (this.question !== undefined && switches.onWhileAsking);
  }

  get isReachable(): boolean {
    return isAccessible(datastoreOf(this.path));
  }

  get hasTools(): boolean {
    return this.isOn && (this.guest?.hasAgent === true || this.vmx.is(toolsKey));
  }

  get vmx(): Vmx {
    if (this.config === undefined) throw invalidState();
    return this.config.vmx;
  }

  load(): void {
    this.config = undefined;
    this.snapshots = [];
    changed();
    const holder = holderOf(this.path);
    if (holder?.kind === 'vmx' && holder.host !== hostName) return;
    try {
      const vmx = readVmx(this.path);
      const hardware = vmx.number('virtualHW.version', 0);
      if (vmx.get('config.version') !== '8' || hardware < 4 || hardware > product().hardware) return;
      this.#readFiles(vmx);
    } catch (error) {
      if (!(error instanceof SyntaxError) && (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  #readFiles(vmx: Vmx): void {
    ({ snapshots: this.snapshots, lastUid: this.lastUid } = readSnapshots(this.path));
    this.config = configOf(this.path, vmx);
    changed();
  }

  /** Writes the settings in memory over the `.vmx`, and so over any edit. */
  store(): void {
    writeFileSync(at(this.path), this.vmx.toString());
    this.#readFiles(this.vmx);
  }

  /** Throws unless the host may change its files now. */
  requireUsable(): void {
    if (this.question !== undefined) {
      const { text } = this.question;
      throw new Fault('QuestionPending', 'The virtual machine has a pending question.', { text });
    }
    if (this.config === undefined || !this.isReachable) throw invalidState();
  }

  requireOwn(): void {
    this.requireUsable();
    if ((holderOf(this.path)?.host ?? hostName) !== hostName) throw this.#locked(this.path);
  }

  requirePower(on: boolean): void {
    if (this.showsOn === on) return;
    const state = (isOn: boolean) => simple('VirtualMachinePowerState', isOn ? 'poweredOn' : 'poweredOff');
    const text = `The attempted operation cannot be performed in the current state (Powered ${on ? 'off' : 'on'}).`;
    throw new Fault('InvalidPowerState', text, { requestedState: state(on), existingState: state(!on) });
  }

  async powerOn(): Promise<void> {
    this.requirePower(false);
    this.requireUsable();
    if (record.maintenance) throw invalidState();
    if (switches.freeLicence && this.vmx.number('numvcpus', 1) > 8) {
      throw new Fault(
        'NotEnoughLicenses',
        'There are not enough licenses installed to perform the operation.',
      );
    }
    try {
      await this.#lock(new Map([[this.path, 'vmx']]));
      this.load();
      await this.#lock(this.#wantedLocks());
      await this.#identify();
      this.#openDisks();
    } catch (error) {
      this.#closeDisks(true);
      this.#locks.release();
      throw error;
    }
    this.startedAt = new Date();
    if (switches.marksCleanShutdown) this.vmx.set('cleanShutdown', 'FALSE');
    const stem = this.path.replace(/\.vmx$/, '');
    this.vmx.set('sched.swap.derivedName', `${stem}-${hashOf(this.path).slice(0, 8)}.vswp`);
    this.vmx.set('nvram', this.vmx.get('nvram') ?? `${basename(stem)}.nvram`);
    const nvram = at(`${dirname(this.path)}/${basename(this.vmx.get('nvram') ?? '')}`);
    if (!existsSync(nvram)) writeFileSync(nvram, Buffer.concat([Buffer.from('MRVN'), randomBytes(8680)]));
    this.store();
    this.#boot();
  }

  #boot(): void {
    const boots = this.disks.some(({ disk }) => disk.read(510, 2).readUInt16LE() === 0xaa55);
    if (!boots || this.vmx.get('firmware') === 'efi') return;
    const served = this.disks.map(({ slot, disk }) => ({
      ...slot,
      size: disk.size,
      read: async (offset: number, length: number) => {
        await until(() => !this.#isHalted());
        return this.disk(slot.slot).disk.read(offset, length);
      },
      write: (offset: number, bytes: Buffer) => this.write(slot.slot, offset, bytes),
    }));
    const guest = new Guest(this.vmx, served);
    this.guest = guest;
    void guest.ended.then((byItself) => {
      if (this.guest === guest) this.stop(byItself ? 'guest' : 'hard');
    });
  }

  #wantedLocks(): Map<string, Use> {
    const wanted = new Map<string, Use>([[this.path, 'vmx']]);
    for (const { file, shared } of this.vmx.disks(this.path)) {
      if (shared) continue;
      for (const [depth, { extent }] of readChain(file).entries())
        wanted.set(extent, depth === 0 ? 'written' : 'frozen');
    }
    return wanted;
  }

  async #lock(wanted: Map<string, Use>): Promise<void> {
    for (;;) {
      const holder = this.#locks.take(wanted);
      if (holder === undefined) break;
      if (holder.lapsesInMs === Infinity || !switches.startWaitsForLocks) throw this.#locked(holder.path);
      await sleep(Math.min(holder.lapsesInMs + 1, 250));
    }
    const read = this.config?.disks.find(({ file }) => isBeingRead(file));
    if (read !== undefined) throw this.#locked(read.file);
  }

  #locked(file: string): Fault {
    const reason = 'Failed to lock the file';
    const texts = {
      'msg.fileio.lock': reason,
      'msg.disk.noBackEnd': `Cannot open the disk '${file}' or one of the snapshot disks it depends on.`,
      'msg.moduletable.powerOnFailed': "Module 'Disk' power on failed.",
    };
    const lines = Object.entries(texts).map(
      ([key, text]) => `${new Date().toISOString()} In(05) vmx - [${key}] ${text}\n`,
    );
    appendFileSync(at(`${dirname(this.path)}/vmware.log`), lines.join(''));
    return new Fault('GenericVmConfigFault', reason, { faultMessage: faultMessages(texts), reason });
  }

  /** Gives it a UUID and MAC addresses if it has none, or if it is a copy. */
  async #identify(): Promise<void> {
    const { vmx } = this;
    const here = spaced(`564d${hashOf(`${hostName}:${this.path}`)}`);
    const isElsewhere = (vmx.get('uuid.location') ?? here) !== here;
    const action = vmx.get('uuid.action');
    let isCopy = isElsewhere && action === 'create';
    if (isElsewhere && action === undefined && switches.asksIfMoved) {
      const choice = vmx.is('msg.autoAnswer') ? 'copied' : await this.#ask('msg.uuid.altered');
      if (choice.includes('cancel')) throw new Fault('RequestCanceled', 'The task was canceled by a user.');
      isCopy = choice.includes('copied');
    }
    if (isCopy || vmx.get('uuid.bios') === undefined) vmx.set('uuid.bios', here);
    vmx.set('uuid.location', here);
    for (const card of vmx.devices('ethernet\\d+')) {
      const key = `${card}.generatedAddress`;
      if (vmx.get(`${card}.addressType`) === 'static' || (!isCopy && vmx.get(key) !== undefined)) continue;
      vmx.set(
        key,
        `00:0c:29${hashOf(here + card)
          .slice(0, 6)
          .replace(/../g, ':$&')}`,
      );
    }
  }

  #ask(kind: Question['kind']): Promise<string> {
    return new Promise((settle) => {
      this.question = { ...questionOf(kind, this.path), settle };
      changed();
    });
  }

  answer(id: string, key: string): void {
    const { question } = this;
    if (question?.id !== id) throw invalidArgument('questionId');
    const choice = question.choices.find((one) => one.key === key);
    if (choice === undefined) throw invalidArgument('answerChoice');
    this.question = undefined;
    question.settle(choice.label);
    changed();
  }

  #openDisks(): void {
    for (const slot of this.vmx.disks(this.path)) this.disks.push(new LiveDisk(this.vmx, slot));
  }

  #closeDisks(clean: boolean): void {
    for (const disk of this.disks.splice(0)) disk.close(clean);
  }

  /** Changes its files between two writes of the guest. */
  stun(work: () => void): void {
    this.requireOwn();
    this.#closeDisks(true);
    try {
      work();
    } finally {
      if (this.isOn) {
        this.#locks.take(this.#wantedLocks());
        this.#openDisks();
      }
      this.store();
    }
  }

  disk(slot: string): LiveDisk {
    const disk = this.disks.find((one) => one.slot.slot === slot);
    if (disk === undefined) throw new Error(`${this.name} is off, or has no disk ${slot}.`);
    return disk;
  }

  #isHalted(): boolean {
    const lacksDisk = this.disks.some(({ disk }) => !isAccessible(datastoreOf(disk.chain[0].path)));
    return this.isOn && (this.question !== undefined || lacksDisk);
  }

  /** A write of the guest. It waits while storage is lost or full. */
  async write(slot: string, offset: number, bytes: Buffer): Promise<void> {
    for (;;) {
      await until(() => !this.#isHalted());
      if (this.#isHalted()) continue;
      const live = this.disk(slot);
      // Counting the space takes too long for each write of a real guest.
      const isDue = this.guest === undefined || Date.now() - this.#spaceCheckedAt > 500;
      if (!isDue || spaceOf(datastoreOf(live.disk.chain[0].path)).free > 0) {
        if (isDue) this.#spaceCheckedAt = Date.now();
        live.write(offset, bytes);
        return;
      }
      if ((await this.#ask('msg.hbacommon.outofspace')).includes('abort')) this.stop('hard');
    }
  }

  shutDown(): void {
    this.requirePower(true);
    this.requireUsable();
    if (!this.hasTools) {
      throw new Fault(
        'ToolsUnavailable',
        'Cannot complete operation because VMware Tools is not running in this virtual machine.',
      );
    }
    const { startedAt } = this;
    if (this.guest !== undefined) this.guest.shutDown();
    else setTimeout(() => this.startedAt === startedAt && this.stop('guest'), 100);
  }

  stop(how: 'guest' | 'hard'): void {
    if (!this.isOn) return;
    const ownsFiles = this.isReachable && this.#locks.areHeld();
    this.guest?.kill();
    this.guest = undefined;
    this.startedAt = undefined;
    this.question?.settle('');
    this.question = undefined;
    this.#closeDisks(ownsFiles && (how === 'guest' || !switches.hardStopResetsTracking));
    if (ownsFiles) {
      if (switches.marksCleanShutdown && (how === 'guest' || switches.marksPowerOff))
        this.vmx.set('cleanShutdown', 'TRUE');
      this.vmx.set('softPowerOff', how === 'guest' ? 'TRUE' : 'FALSE');
      this.store();
    }
    this.#locks.release();
    if (!ownsFiles && this.isReachable) this.load();
    changed();
  }

  storageReturned(): void {
    if (!this.isOn) this.load();
    else if (this.#locks.areHeld()) changed();
    else if (switches.answersLostLock) this.stop('hard');
    else {
      // Off at once, before a waiting write can go on.
      const settle = (choice: string): void => void (choice !== '' && this.stop('hard'));
      this.question?.settle('');
      this.question = { ...questionOf('msg.hbacommon.locklost', this.path), settle };
      changed();
    }
  }
}
