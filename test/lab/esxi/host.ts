import { type ChildProcess, spawn } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import { type CommandResult, commandFailed, run } from '../command.ts';
import { type GuestRecord, readRecords } from '../guests.ts';
import { withoutSysTime } from '../machine/capabilities.ts';
import { makeGroup, readIfThere, signal } from '../machine/cgroups.ts';
import { machineName } from '../names.ts';
import { GuestDatabase } from '../real-guest/database.ts';
import { ensureRealGuest } from '../real-guest/disk.ts';
import { layCable, type Place, removeCable, setCable } from './cable.ts';
import type { Control, VmFacts } from './hostd/control.ts';
import type { VmOptions } from './hostd/vms/newVm.ts';
import {
  type HostRecord,
  hostFolder,
  type Log,
  readRecord,
  silenceFile,
  volumeFolder,
  writeRecord,
} from './record.ts';
import type { Switches } from './switches.ts';
import { compiledParts, makeCertificate, makeHostKeys } from './system/parts.ts';

/** One simulated host, seen by a test. `vm` is the name, ID or `.vmx` of a VM that is registered there. */
export class EsxiHost {
  readonly name: string;
  readonly address: string;
  readonly sshPort: number;
  readonly apiPort: number;
  readonly nfcPort: number;
  /** Of root. */
  readonly password: string;
  readonly #site: string;
  readonly #folder: string;
  readonly #place: Place | undefined;
  /** Kept, since a host outside a lab ends with its standard input. */
  #process: ChildProcess | undefined;

  constructor(site: string, name: string, place: Place | undefined) {
    this.#site = site;
    this.#folder = hostFolder(site, name);
    this.#place = place;
    const { address, ports, accounts } = this.settings();
    this.name = name;
    this.address = address;
    ({ ssh: this.sshPort, api: this.apiPort, nfc: this.nfcPort } = ports);
    this.password = accounts.root?.password ?? '';
  }

  /** Its accounts, roles, datastores, autostart entries and so on, as of now. */
  settings(): HostRecord {
    return readRecord(this.#folder);
  }

  /** Where this machine has a file of the host, such as `/vmfs/volumes/shared/web/web.vmx`. No lock applies there. */
  file(path: string): string {
    const [, volume, rest = ''] = /^\/vmfs\/volumes\/([^/]+)(.*)$/s.exec(path) ?? [];
    const datastore = this.settings().datastores.find(({ id, name }) => id === volume || name === volume);
    return datastore === undefined
      ? `${this.#folder}/root${path}`
      : volumeFolder(this.#site, datastore.id) + rest;
  }

  /** `/vmfs/volumes/ID` of a datastore. */
  datastorePath(name: string): string {
    const datastore = this.settings().datastores.find((one) => one.name === name);
    if (datastore === undefined) throw new Error(`${this.name} has no datastore ${name}.`);
    return `/vmfs/volumes/${datastore.id}`;
  }

  /** `ecdsa-sha2-nistp256 AAAA…`. It also has an RSA key. */
  get hostKey(): string {
    return readFileSync(this.file('/etc/ssh/ssh_host_ecdsa_key.pub'), 'utf8').trim();
  }

  /** `SHA256:…` of `hostKey`. */
  get hostKeyFingerprint(): string {
    const hash = createHash('sha256').update(Buffer.from(this.hostKey.split(' ')[1] ?? '', 'base64'));
    return `SHA256:${hash.digest('base64').replace(/=+$/, '')}`;
  }

  get certificate(): X509Certificate {
    return new X509Certificate(readFileSync(this.file('/etc/vmware/ssl/rui.crt')));
  }

  /** Lets this key log in as root. */
  authorize(keyLine: string): void {
    appendFileSync(this.file('/etc/ssh/keys-root/authorized_keys'), `${keyLine.trim()}\n`);
  }

  /** Runs a program as an admin at the host's console would, without the network. */
  async run(argv: readonly string[]): Promise<CommandResult> {
    const enter = [...withoutSysTime, 'nsenter', `--target=${await this.#init()}`, '--mount', '--pid'];
    return await run([...enter, 'env', '-i', 'PATH=/bin', '/usr/sbin/chroot', this.file(''), ...argv]);
  }

  /** Like `run`, but returns standard output. Throws if the program fails or complains. */
  async exec(argv: readonly string[]): Promise<string> {
    const result = await this.run(argv);
    if (result.exitCode !== 0 || result.stderr !== '') throw commandFailed(argv, result, this.name);
    return result.stdout;
  }

  /** Creates and registers a VM, and starts it unless `start` is false. */
  async addVm(options: VmOptions, onProgress: (message: string) => void = () => undefined): Promise<VmFacts> {
    if (options.guest === 'real')
      return await this.#ask('addVm', options, { file: await ensureRealGuest(onProgress), format: 'qcow2' });
    if (options.guest !== 'records') return await this.#ask('addVm', options);
    return await this.#ask('addVm', options, { file: `${await compiledParts()}/records.bin`, format: 'raw' });
  }

  vms(): Promise<VmFacts[]> {
    return this.#ask('vms');
  }

  vm(vm: string): Promise<VmFacts> {
    return this.#ask('vm', vm);
  }

  /** As its guest would: the VM must run, and the write waits while it is halted. `slot`: such as `scsi0:0`. */
  write(vm: string, slot: string, offset: number, bytes: Buffer): Promise<void> {
    return this.#ask('write', vm, slot, offset, bytes);
  }

  /** A disk as it is, or as the snapshot with this name froze it. By default all of it. */
  read(vm: string, slot: string, part: Parameters<Control['read']>[2] = {}): Promise<Buffer> {
    return this.#ask('read', vm, slot, part);
  }

  /** Like `read`, into a sparse raw file of this machine. */
  exportDisk(vm: string, slot: string, to: string, snapshot?: string): Promise<void> {
    return this.#ask('exportDisk', vm, slot, to, snapshot);
  }

  /** What a guest of the kind `records` has written, oldest first. */
  async records(vm: string): Promise<GuestRecord[]> {
    const raw = `${this.#folder}/records-${Math.random()}`;
    try {
      await this.exportDisk(vm, 'scsi0:0', raw);
      return await readRecords(raw);
    } finally {
      rmSync(raw, { force: true });
    }
  }

  /** The database of a running real guest. */
  database(vm: string): GuestDatabase {
    return new GuestDatabase(vm, async (argv) =>
      JSON.stringify(await this.#ask('askAgent', vm, JSON.parse(argv.at(-1) ?? '') as object)),
    );
  }

  /** `size`: bytes. A running QEMU sees them after its next start. */
  growDisk(vm: string, slot: string, size: number): Promise<void> {
    return this.#ask('growDisk', vm, slot, size);
  }

  resetTracking(vm: string): Promise<void> {
    return this.#ask('resetTracking', vm);
  }

  /** Changes the capacity of a datastore so that this many bytes are free now. At 0, its VMs halt at their next write. */
  setFree(datastore: string, bytes: number): Promise<void> {
    return this.#ask('setFree', datastore, bytes);
  }

  /** Since the boot: bytes of disks read over NFC and for clones, connections to sshd, wrong passwords; and logins now. */
  counts(): Promise<ReturnType<Control['counts']>> {
    return this.#ask('counts');
  }

  /** Every `vim-cmd`, `vmkfstools` and `esxcli` that was run, oldest first. */
  commands(): string[][] {
    return this.#log('commands');
  }

  /** The methods of the API that were called. */
  calls(): string[] {
    return this.#log('calls');
  }

  /** Commands, options, methods, properties and NFC messages that the host did not understand. */
  refused(): string[] {
    return this.#log('refused');
  }

  /** Each `.vmx` for which `vmsvc/destroy` was run. */
  destroyed(): string[] {
    return this.#log('destroyed');
  }

  /** Snapshots as `VM: NAME`, VMs with deltas of none, and what lies in a datastore and belongs to no VM of this host. */
  async leftovers(): Promise<{ snapshots: string[]; unconsolidated: string[]; folders: string[] }> {
    const vms = await this.vms();
    return {
      snapshots: vms.flatMap((vm) => vm.snapshots.map((name) => `${vm.name}: ${name}`)),
      unconsolidated: vms.filter((vm) => vm.needsConsolidation).map(({ name }) => name),
      folders: await this.#ask('strayFolders'),
    };
  }

  async set(changes: Partial<Switches>): Promise<void> {
    if (await this.isPowered()) await this.#ask('set', changes);
    else this.#edit({ switches: { ...this.settings().switches, ...changes } });
  }

  lapseLogins(): Promise<void> {
    return this.#ask('lapseLogins');
  }

  /** Ends all connections of SSH and the API. */
  dropConnections(): Promise<void> {
    return this.#ask('dropConnections');
  }

  async changeCertificate(): Promise<void> {
    await makeCertificate(this.file('/etc/vmware/ssl'));
    await this.dropConnections();
  }

  async changeHostKey(): Promise<void> {
    await makeHostKeys(this.file('/etc/ssh'));
    await this.dropConnections();
  }

  /** Nothing that is sent to it is answered. Its VMs and locks go on. Outlasts a power cut. */
  isolate(): Promise<void> {
    return this.#setIsolated(true);
  }

  /** Its shared datastores vanish, the disks of its VMs hang, and its locks begin to lapse. Outlasts a power cut. */
  loseStorage(): Promise<void> {
    return this.#setStorageLost(true);
  }

  /** Undoes `loseStorage` and `isolate`. */
  async heal(): Promise<void> {
    await this.#setStorageLost(false);
    await this.#setIsolated(false);
  }

  async isPowered(): Promise<boolean> {
    return (await this.#unshare()) !== undefined;
  }

  async powerCut(): Promise<void> {
    const pid = await this.#unshare();
    if (pid === undefined) return;
    // First, so that nobody hears its connections close.
    if (this.#place !== undefined) await setCable(this.#place, false);
    const [init] = await this.#childrenOf(pid);
    signal(init ?? pid, 'SIGKILL');
    while (await this.isPowered()) await sleep(10);
    this.#process?.stdin?.destroy();
    const silence = silenceFile(this.#site, this.name);
    if (!existsSync(silence)) writeFileSync(silence, '');
  }

  /** Resolves once it answers; its autostart may still be at work. */
  async boot(): Promise<void> {
    if (await this.isPowered()) return;
    const place = this.#place;
    const argv = [
      ...withoutSysTime,
      ...['unshare', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'],
      ...[join(import.meta.dirname, 'system/boot.sh'), this.#site, this.name, process.execPath],
    ];
    if (place !== undefined) {
      await layCable(place, this.#namespace);
      // By its control groups, `lab down` finds its processes.
      const groups = await makeGroup(machineName(place.lab, this.name));
      const join = `for group in ${groups.join(' ')}; do echo $$ >"$group/cgroup.procs"; done; exec "$@"`;
      argv.unshift('sh', '-c', join, 'boot', 'nsenter', `--net=${this.#namespace}`);
    }
    const log = openSync(`${this.#folder}/hostd.log`, 'a');
    const [program = '', ...args] = argv;
    const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };
    const child = spawn(program, args, {
      stdio: [place === undefined ? 'pipe' : 'ignore', 'pipe', log],
      detached: true,
      env,
    });
    closeSync(log);
    this.#process = child;
    writeFileSync(`${this.#folder}/pid`, String(child.pid));
    const isUp = await Promise.race([
      once(child.stdout ?? child, 'data').then(() => true),
      once(child, 'exit').then(() => false),
    ]);
    if (!isUp)
      throw new Error(`${this.name} did not boot: ${readFileSync(`${this.#folder}/hostd.log`, 'utf8')}`);
    child.stdout?.destroy();
    child.unref();
    if (place !== undefined) await setCable(place, !existsSync(this.#cutMark));
  }

  /** For good. */
  async stop(): Promise<void> {
    await this.powerCut();
    if (this.#place !== undefined) await removeCable(this.#place, this.#namespace);
  }

  get #namespace(): string {
    return `${this.#folder}/netns`;
  }

  get #cutMark(): string {
    return `${this.#folder}/cut`;
  }

  async #setIsolated(isolated: boolean): Promise<void> {
    const isPowered = await this.isPowered();
    if (this.#place !== undefined) {
      if (isolated) writeFileSync(this.#cutMark, '');
      else rmSync(this.#cutMark, { force: true });
      await setCable(this.#place, isPowered && !isolated);
    } else if (isPowered) await this.#ask('setIsolated', isolated);
    else this.#edit({ isolated });
  }

  async #setStorageLost(storageLost: boolean): Promise<void> {
    if (await this.isPowered()) await this.#ask('setStorageLost', storageLost);
    else this.#edit({ storageLost });
  }

  #edit(changes: Partial<HostRecord>): void {
    writeRecord(this.#folder, { ...this.settings(), ...changes });
  }

  /** The process that holds the host's namespaces. Undefined while it is off. */
  async #unshare(): Promise<number | undefined> {
    const pid = await readIfThere(`${this.#folder}/pid`);
    const command = pid === undefined ? undefined : await readIfThere(`/proc/${pid}/cmdline`);
    return command?.includes(`\0${this.#site}\0${this.name}\0`) === true ? Number(pid) : undefined;
  }

  async #childrenOf(pid: number): Promise<number[]> {
    const { stdout } = await run(['pgrep', '--parent', String(pid)]);
    return stdout.split('\n').filter(Boolean).map(Number);
  }

  async #init(): Promise<number> {
    const pid = await this.#unshare();
    const [init] = pid === undefined ? [] : await this.#childrenOf(pid);
    if (init === undefined) throw new Error(`${this.name} is switched off.`);
    return init;
  }

  #log<T>(log: Log): T[] {
    const path = `${this.#folder}/${log}.log`;
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
    return lines.map((line) => JSON.parse(line) as T);
  }

  async #ask<Name extends keyof Control>(
    name: Name,
    ...args: Parameters<Control[Name]>
  ): Promise<Awaited<ReturnType<Control[Name]>>> {
    const answer = await buffer(connect(`${this.#folder}/run/control`).end(serialize([name, args]))).catch(
      () => Buffer.alloc(0),
    );
    if (answer.length === 0)
      throw new Error(
        `${this.name} is switched off. ${await readIfThere(`${this.#folder}/hostd.log`)}`.trim(),
      );
    const { result, error } = deserialize(answer) as {
      result: Awaited<ReturnType<Control[Name]>>;
      error?: string;
    };
    if (error !== undefined) throw new Error(error);
    return result;
  }
}
