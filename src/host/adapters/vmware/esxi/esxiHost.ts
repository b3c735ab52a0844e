import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { ownFile, ownPrefix, type VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { DiskReader, VmwareHost, VmwareLogin } from '../../../ports/vmware.ts';
import { accountOf, privateKeyOf, publicKeyOf } from '../ssh/credentials.ts';
import { Shell } from '../ssh/shell.ts';
import { addAgain, closed, failure } from '../wire/failures.ts';
import { changedAreas } from './api/changedAreas.ts';
import { Inventory } from './api/inventory.ts';
import { LoginGuard } from './api/loginGuard.ts';
import { Api } from './api/session.ts';
import { datastorePath } from './api/stateOf.ts';
import { ticketFor } from './api/ticket.ts';
import { connectNfc } from './nfc/connect.ts';
import { openNfcReader } from './nfc/nfcReader.ts';
import { certificateOf, removeAccount, renewAccount } from './shell/account.ts';
import { filesOf } from './shell/files.ts';
import { FlatDisks } from './shell/flatDisks.ts';
import { SettingsSaver } from './shell/settingsSaver.ts';
import { Jobs, vimCmd } from './shell/tools.ts';
import { setAutostart } from './vms/autostart.ts';
import { cloneDisk } from './vms/clone.ts';
import { argument, type Context, order } from './vms/context.ts';
import { powerOffHost } from './vms/hostPower.ts';
import { answer, powerOff, shutdown, start } from './vms/power.ts';
import { enableTracking, register, reload, unregister } from './vms/registry.ts';
import { removeSnapshot, snapshot } from './vms/snapshots.ts';
import { afterOtherTask } from './vms/task.ts';

/** Milliseconds. */
const defaultTimes = {
  /** For one call of the API. */
  api: 30_000,
  /** For one short command. */
  command: 90_000,
  /** For the next block of a disk. */
  disk: 60_000,
  /** Between calls that keep the login while a disk is read. It lapses after 30 minutes, and reads do not count. */
  keepAlive: 60_000,
  /** Until the locks of a dead host have lapsed: 16, 35 and 90 s, and a margin. */
  locks: { vmfs: 20_000, nfs: 45_000, nfs41: 100_000 },
};

export interface EsxiOptions {
  runner: Runner;
  /** In memory, and the same for all processes of this machine. */
  folder: string;
  times?: Partial<typeof defaultTimes>;
}

/** All of the port that talks to the host's SSH, API and NFC. */
export type Esxi = Omit<VmwareHost, 'signsOfLife' | 'takeOver' | 'diskFiles'>;

/** The ways into one host, and what is open on it. */
class Connections implements Context {
  readonly name: string;
  readonly ownPrefix: string;
  readonly shell: Shell;
  readonly jobs: Jobs;
  readonly settings: SettingsSaver;
  readonly times: typeof defaultTimes;
  readonly #address: VmwareAddress;
  readonly #login: VmwareLogin;
  readonly #guard: LoginGuard;
  readonly #readers = new Set<DiskReader>();
  #pinned: { certificate: string; api: Api; inventory: Inventory } | undefined;
  #isClosed = false;

  constructor(address: VmwareAddress, login: VmwareLogin, { runner, folder, times }: EsxiOptions) {
    this.name = address.name;
    this.ownPrefix = ownPrefix(login.clusterId);
    this.times = { ...defaultTimes, ...times };
    const privateKey = privateKeyOf(login);
    this.shell = new Shell({
      address,
      privateKey,
      folder: join(folder, 'ssh'),
      timeoutMs: this.times.command,
    });
    this.jobs = new Jobs(this.shell, this.ownPrefix);
    this.settings = new SettingsSaver(this.shell);
    this.#address = address;
    this.#login = login;
    const host = createHash('sha256').update(address.hostKey).digest('hex').slice(0, 16);
    this.#guard = new LoginGuard(runner, join(folder, `${this.ownPrefix}${host}`), `The API of ${this.name}`);
    if (address.certificate !== undefined) this.#pin(address.certificate);
  }

  get api(): Api {
    return this.#mustBePinned().api;
  }

  get inventory(): Inventory {
    return this.#mustBePinned().inventory;
  }

  async setUp(): Promise<{ certificate: string }> {
    const certificate = await certificateOf(this.shell);
    const said = await renewAccount(this.shell, accountOf(this.#login, this.#address));
    await this.#guard.renewed();
    await this.#pinned?.api.close();
    if (this.#isClosed) throw closed(this.name);
    this.#pin(certificate);
    await this.inventory.state().catch((error: unknown) => {
      throw error instanceof MinimeError && said !== ''
        ? new MinimeError({ ...error.info, details: said })
        : error;
    });
    return { certificate };
  }

  async tearDown(): Promise<void> {
    const pinned = this.#pinned;
    await pinned?.api.close();
    if (pinned !== undefined && !this.#isClosed) this.#pin(pinned.certificate);
    await removeAccount(this.shell, accountOf(this.#login, this.#address), publicKeyOf(this.#login));
  }

  async openDisk(vm: string, file: string): Promise<DiskReader> {
    const path = datastorePath(await this.inventory.state(), file);
    if (path === undefined)
      throw failure('not-found', `${file} is on no datastore of ${this.name}.`, 'Check its datastores.');
    const endpoint = {
      service: `NFC on ${this.name}`,
      timeoutMs: this.times.disk,
      address: this.#address.address,
      certificate: this.#mustBePinned().certificate,
    };
    const connect = async (): ReturnType<typeof connectNfc> =>
      connectNfc(endpoint, await this.api.use((session) => ticketFor(session, vm)));
    const opened = await openNfcReader(path, { ...endpoint, connect });
    const keepAlive = setInterval(
      () => void this.inventory.state().catch(() => undefined),
      this.times.keepAlive,
    );
    const reader = {
      ...opened,
      close: (): Promise<void> => {
        clearInterval(keepAlive);
        this.#readers.delete(reader);
        return opened.close();
      },
    };
    this.#readers.add(reader);
    if (!this.#isClosed) return reader;
    await reader.close();
    throw closed(this.name);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.shell.close();
    await Promise.all([...this.#readers].map((reader) => reader.close()));
    await this.#pinned?.api.close();
  }

  #pin(certificate: string): void {
    const { address, apiPort: port } = this.#address;
    const api = new Api({
      endpoint: { service: `The API of ${this.name}`, address, port, certificate },
      account: accountOf(this.#login, this.#address),
      guard: this.#guard,
      timeoutMs: this.times.api,
    });
    const refresh = (name: string): Promise<void> =>
      order(this, `measure ${name}`, vimCmd('hostsvc/datastore/refresh', argument(name)));
    this.#pinned = { certificate, api, inventory: new Inventory(api, this.ownPrefix, refresh) };
  }

  #mustBePinned(): { certificate: string; api: Api; inventory: Inventory } {
    if (this.#pinned !== undefined) return this.#pinned;
    throw failure('auth-failed', `Minime does not know the certificate of ${this.name}.`, addAgain);
  }
}

/** Cannot be used after `close`. */
export function esxiHost(address: VmwareAddress, login: VmwareLogin, options: EsxiOptions): Esxi {
  const host = new Connections(address, login, options);
  const flatDisks = new FlatDisks(host.shell, host.times.disk);
  return {
    ...filesOf(host.shell, host.jobs, host.ownPrefix),
    setUp: () => host.setUp(),
    tearDown: () => host.tearDown(),
    state: async () => {
      const state = await host.inventory.state();
      host.settings.retryIfFailed();
      return state;
    },
    saveSettings: () => host.settings.save(),
    register: (vmx) => register(host, vmx),
    unregister: (vm) => afterOtherTask(() => unregister(host, vm)),
    reload: (vm) => afterOtherTask(() => reload(host, vm)),
    start: (vm) => start(host, vm),
    shutdown: (vm) => shutdown(host, vm),
    powerOff: (vm) => powerOff(host, vm),
    powerOffHost: (last, withinS) => powerOffHost(host, last, withinS),
    answer: (vm, question, choice) => answer(host, vm, question, choice),
    setAutostart: (vm, on, entry) => setAutostart(host, vm, on, entry),
    enableTracking: (vm) => afterOtherTask(() => enableTracking(host, vm)),
    snapshot: (vm, name, quiesce) => afterOtherTask(() => snapshot(host, vm, name, quiesce)),
    removeSnapshot: (vm, id) => removeSnapshot(host, vm, id),
    changedAreas: async (vm, id, disk, changeId) =>
      host.api.use((session) => changedAreas(session, { vm, snapshot: id }, disk, changeId)),
    openDisk: (vm, file) => host.openDisk(vm, file),
    cloneDisk: (file, to, progress) => cloneDisk(host, file, to, progress),
    openFlatDisk: (file) => flatDisks.open(file),
    createDisk: (file, size) => flatDisks.create(file, size),
    changeDisk: async (file) => await flatDisks.change(ownFile(file, host.ownPrefix)),
    diskStamp: async (file) => await flatDisks.stamp(ownFile(file, host.ownPrefix)),
    growDisk: async (file, size) => await flatDisks.grow(ownFile(file, host.ownPrefix), size),
    removeDisk: async (file) => await flatDisks.remove(ownFile(file, host.ownPrefix)),
    close: () => host.close(),
  };
}
