import { createHash } from 'node:crypto';
import { MinimeError } from '../../contract/errors.ts';
import type { Board } from '../../contract/vmware/board.ts';
import { ownFile, ownPrefix, type VmwareAddress } from '../../contract/vmware/vmwareAddress.ts';
import { otherTaskMs, type VmwareHost, type VmwareHosts, type VmwareLogin } from '../../host/ports/vmware.ts';
import { sleepOn } from '../time/worldClock.ts';
import { type Caller, Connection } from './connection.ts';
import { mustBeNew } from './files.ts';
import { cutPower, shutDown } from './hostPower.ts';
import { type Esxi, type EsxiHost, refusal, type Vm } from './model.ts';
import { PortDisks } from './portDisks.ts';
import { list, readFile, removeOwnFolder, renameFolder, writeFile } from './portFiles.ts';
import { answer, movedQuestion, powerOn, shutDownGuest, stop } from './power.ts';
import { idle, otherTask, register, reload, unregister, vmOf } from './registry.ts';
import { markUnsaved, saveSettings, setAutostart } from './settings.ts';
import { changedAreas, enableTracking, removeSnapshot, takeSnapshot } from './snapshots.ts';
import { stateOf } from './state.ts';

const pingLimitMs = 2_000;
const saveRetryMs = 60_000;

/** The embedded ESXi hosts as one program sees them. */
export function vmwareHosts(esxi: Esxi, caller: Caller): VmwareHosts {
  const { clock, timing } = esxi;
  const sleep = (ms: number, signal?: AbortSignal): Promise<void> =>
    caller.life.receive(sleepOn(clock, ms, signal));
  const hostAt = async ({ address }: Board, takesMs: number, signal?: AbortSignal): Promise<EsxiHost> => {
    await sleep(takesMs, signal);
    const host = [...esxi.hosts.values()].find(({ boardAddress }) => boardAddress === address);
    if (host?.boardAnswers === true && caller.isConnected()) return host;
    await sleep(timing.connectMs, signal);
    throw new MinimeError({ kind: 'tool-failed', message: `The board at ${address} does not answer.` });
  };
  return {
    open: (address, login) => vmwareHost(esxi, address, login, caller),
    publicKey: ({ clusterId, clusterKey }) =>
      `ecdsa-sha2-nistp256 ${createHash('sha256').update(clusterKey).digest('base64')} ${ownPrefix(clusterId)}key`,
    reachesGateway: async () => {
      await sleep(caller.isConnected() ? 1 : pingLimitMs);
      return caller.isConnected();
    },
    fence: async (board, signal) => cutPower(esxi, await hostAt(board, timing.fenceMs, signal)),
    powerStatus: async (board) => ((await hostAt(board, timing.vimCmdMs)).power === 'off' ? 'off' : 'on'),
  };
}

function vmwareHost(esxi: Esxi, address: VmwareAddress, login: VmwareLogin, caller: Caller): VmwareHost {
  const connection = new Connection(esxi, address, caller);
  const disks = new PortDisks(esxi, connection);
  const own = (file: string): string => ownFile(file, ownPrefix(login.clusterId));
  const vimCmd = <T>(id: string, work: (vm: Vm) => T, extraMs = 0): Promise<T> =>
    connection.change('vim-cmd', (host) => work(vmOf(host, id)), extraMs);
  const whenIdle: typeof vimCmd = (id, work, extraMs) =>
    afterOtherTask(esxi, connection, () => vimCmd(id, (vm) => work(idle(vm)), extraMs));
  return {
    ...filesOf(esxi, connection, ownPrefix(login.clusterId)),
    ...accountOf(esxi, connection),
    ...settingsOf(esxi, connection),
    signsOfLife: async () => {
      await connection.sleep(connection.reached === undefined ? pingLimitMs : esxi.timing.sshMs);
      const host = connection.reached;
      return { ssh: host?.sshOn === true, ping: host !== undefined };
    },
    reload: (id) => whenIdle(id, (vm) => (vm.run === undefined ? reload(esxi, vm) : undefined)),
    start: (id) => start(esxi, connection, id),
    shutdown: (id) => whenIdle(id, (vm) => shutDownGuest(esxi, vm)),
    // A VM that waits for its locks looks as if it were off, and starts all the same.
    powerOff: (id) =>
      vimCmd(id, (vm) => (vm.run?.phase === 'locking' ? undefined : stop(esxi, vm, 'is powered off'))),
    powerOffHost: (last, withinS) => connection.change('ssh', (host) => shutDown(esxi, host, last, withinS)),
    answer: (id, question, choice) => vimCmd(id, (vm) => answer(esxi, vm, question, choice)),
    enableTracking: (id) =>
      afterOtherTask(esxi, connection, () =>
        connection.change('api', (host) => {
          if (host.freeLicence) throw refusal(host, 'not-permitted', 'The free licence does not allow that.');
          enableTracking(esxi, vmOf(host, id));
        }),
      ),
    snapshot: (id, name, quiesce) => {
      const host = connection.reached;
      const hangs = quiesce && host?.quiescing[host.vms.get(id)?.name ?? ''] === 'hangs';
      const takesMs = hangs ? esxi.timing.quiesceLimitMs : esxi.timing.snapshotMs;
      return whenIdle(id, (vm) => takeSnapshot(esxi, vm, name, { quiesce, admins: false }), takesMs);
    },
    removeSnapshot: (id, snapshot) =>
      vimCmd(id, (vm) => removeSnapshot(esxi, vm, snapshot, ownPrefix(login.clusterId))),
    changedAreas: (id, snapshot, { key }, changeId) =>
      connection.read('api', (host) => {
        if (host.freeLicence && !esxi.switches.freeLicenceReads)
          throw refusal(host, 'unsupported', 'The free licence does not allow that.');
        return changedAreas(vmOf(host, id), snapshot, key, changeId);
      }),
    openDisk: (id, file) => disks.openDisk(id, file),
    cloneDisk: (file, to, options) => disks.cloneDisk(file, to, options),
    openFlatDisk: (file) => disks.openFlatDisk(file),
    createDisk: (file, size) => disks.createDisk(file, size),
    changeDisk: async (file) => await disks.changeDisk(own(file)),
    diskStamp: async (file) => await disks.diskStamp(own(file)),
    growDisk: async (file, size) => await disks.growDisk(own(file), size),
    removeDisk: async (file) => await disks.removeDisk(own(file)),
    close: async () => {
      connection.isClosed = true;
      disks.close();
    },
  };
}

/** As in the real adapter, the save is a second command, and one that has failed is repeated when the state is read. */
function settingsOf(
  esxi: Esxi,
  connection: Connection,
): Pick<VmwareHost, 'state' | 'saveSettings' | 'register' | 'unregister' | 'setAutostart'> {
  let retryAt = Number.POSITIVE_INFINITY;
  const save = (): Promise<void> => {
    retryAt = Number.POSITIVE_INFINITY;
    return connection.change('ssh', saveSettings, esxi.timing.saveMs).catch((error: unknown) => {
      retryAt = esxi.clock.elapsed() + saveRetryMs;
      throw error;
    });
  };
  const change = <T>(work: (host: EsxiHost) => T): Promise<T> =>
    connection.change('vim-cmd', (host) => {
      markUnsaved(esxi, host);
      return work(host);
    });
  return {
    state: () =>
      connection.read('api', (host) => {
        if (esxi.clock.elapsed() >= retryAt) save().catch(() => undefined);
        return stateOf(esxi, host);
      }),
    saveSettings: save,
    register: async (vmx) => {
      const { id } = await change((host) => register(esxi, host, vmx));
      save().catch(() => undefined);
      return id;
    },
    unregister: (id) =>
      afterOtherTask(esxi, connection, () => change((host) => unregister(esxi, vmOf(host, id)))).then(save),
    setAutostart: (id, on, entry) =>
      change((host) => setAutostart(esxi, vmOf(host, id), on, entry)).then(save),
  };
}

function accountOf(esxi: Esxi, connection: Connection): Pick<VmwareHost, 'setUp' | 'tearDown'> {
  const setAccount = (hasAccount: boolean): Promise<EsxiHost> =>
    connection.change(
      'ssh',
      (host) => {
        if (host.hostdHangs) throw refusal(host, 'timeout', `${host.name} does not answer in time.`);
        connection.isRefused = false;
        if (hasAccount) connection.certificate = host.certificate;
        return Object.assign(host, { hasAccount, hasKey: hasAccount });
      },
      3 * esxi.timing.vimCmdMs,
    );
  return {
    setUp: async () => ({ certificate: (await setAccount(true)).certificate }),
    tearDown: async () => void (await setAccount(false)),
  };
}

const filesOf = (
  esxi: Esxi,
  connection: Connection,
  prefix: string,
): Pick<
  VmwareHost,
  'readFile' | 'writeFile' | 'list' | 'makeFolder' | 'renameFolder' | 'removeOwnFolder'
> => ({
  readFile: (path, limit) => connection.read('ssh', (host) => readFile(esxi, host, path, limit)),
  writeFile: (path, bytes) => connection.change('ssh', (host) => writeFile(esxi, host, path, bytes)),
  list: (folder) => connection.read('ssh', (host) => list(host, folder)),
  makeFolder: (path) => connection.change('ssh', (host) => void mustBeNew(host, path).folders.add(path)),
  renameFolder: (from, to) => connection.change('ssh', (host) => renameFolder(host, from, to)),
  removeOwnFolder: (path) => connection.change('ssh', (host) => removeOwnFolder(esxi, host, path, prefix)),
});

/** As in the real adapter. */
async function afterOtherTask<T>(
  { clock }: Esxi,
  connection: Connection,
  work: () => Promise<T>,
): Promise<T> {
  for (const end = clock.elapsed() + otherTaskMs; ; await connection.sleep(1000)) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof MinimeError && error.message.includes(otherTask)) || clock.elapsed() > end)
        throw error;
    }
  }
}

/** The host goes on with the start whatever becomes of the caller, but only the caller answers its question. */
async function start(esxi: Esxi, connection: Connection, id: string): Promise<void> {
  const run = await afterOtherTask(esxi, connection, () =>
    connection.change('vim-cmd', (host) => powerOn(esxi, idle(vmOf(host, id)), 'port')),
  );
  const { vm } = run;
  const { host, name } = vm;
  const limit = new AbortController();
  const failure = await Promise.race([
    run.locked.catch((error: unknown) => error as Error),
    sleepOn(esxi.clock, esxi.timing.startLimitMs, limit.signal).then(() =>
      refusal(host, 'timeout', `${name} has not started in time.`),
    ),
  ]);
  limit.abort();
  const question = await connection.read('api', () => run.question);
  if (failure instanceof Error) throw failure;
  if (question?.kind === movedQuestion)
    await connection.change('vim-cmd', () => answer(esxi, vm, question.id, '1'));
  if (run.phase === 'over') throw refusal(host, 'tool-failed', `${name} has ended while it started.`);
  if (run.question !== undefined) throw refusal(host, 'conflict', `${name} asks: ${run.question.text}`);
}
