import { changed } from '../host.ts';
import { asFault, type Data, data, derived, Fault, type Ref, ref, simple } from '../values.ts';

const methods = {
  powerOn: 'PowerOnVM_Task',
  powerOff: 'PowerOffVM_Task',
  createSnapshot: 'CreateSnapshot_Task',
  remove: 'RemoveSnapshot_Task',
  removeAllSnapshots: 'RemoveAllSnapshots_Task',
  reconfigure: 'ReconfigVM_Task',
};

export const tasks = new Map<string, Task>();
let nextNumber = 100;

/** Work on a VM, which goes on whatever becomes of its caller. A VM does one at a time. */
export class Task {
  readonly ref: Ref;
  readonly vm: string;
  /** Resolves with its fault, if it has one. */
  readonly done: Promise<Fault | undefined>;
  readonly #info: Data;
  #endedAt: Date | undefined;

  constructor(
    vm: { id: string; name: string },
    what: keyof typeof methods,
    work: () => Promise<void> | void,
  ) {
    const other = runningTask(vm.id);
    const descriptionId = `${what === 'remove' ? 'vm.Snapshot' : 'VirtualMachine'}.${what}`;
    const eventChainId = nextNumber++;
    this.ref = ref('Task', `haTask-${vm.id}-vim.${descriptionId}-${eventChainId}`);
    this.vm = vm.id;
    this.#info = data('TaskInfo', {
      key: this.ref.id,
      task: this.ref,
      description: undefined,
      name: simple('MethodName', methods[what]),
      descriptionId,
      entity: ref('VirtualMachine', vm.id),
      entityName: vm.name,
      state: simple('TaskInfoState', 'running'),
      cancelled: false,
      cancelable: false,
      error: undefined,
      result: undefined,
      progress: 0,
      reason: derived('TaskReasonUser', { userName: 'root' }),
      queueTime: new Date(),
      startTime: new Date(),
      completeTime: undefined,
      eventChainId,
    });
    tasks.set(this.ref.id, this);
    changed();
    const run = async (): Promise<undefined> => {
      if (other !== undefined)
        throw new Fault('TaskInProgress', 'Another task is already in progress.', { task: other.ref });
      await work();
      return undefined;
    };
    this.done = run()
      .catch(asFault)
      .then((error) => {
        this.#endedAt = new Date();
        const state = simple('TaskInfoState', error === undefined ? 'success' : 'error');
        Object.assign(this.#info.fields, { state, error, progress: undefined, completeTime: this.#endedAt });
        changed();
        return error;
      });
  }

  get info(): Data {
    return this.#info;
  }

  get isRunning(): boolean {
    return this.#endedAt === undefined;
  }

  get isRecent(): boolean {
    return Date.now() - (this.#endedAt?.getTime() ?? Date.now()) < 10 * 60_000;
  }
}

export const recentTasks = (vm?: string): Task[] =>
  [...tasks.values()].filter((task) => task.isRecent && (vm === undefined || task.vm === vm));

export const runningTask = (vm: string): Task | undefined => recentTasks(vm).find((task) => task.isRunning);
