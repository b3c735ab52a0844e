import { posix } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { datastoreOf, type VmwareVm } from '../../../../../contract/vmware/vmwareState.ts';
import { systemClock } from '../../../../ports/clock.ts';
import { commandOf } from '../../ssh/shell.ts';
import { failure } from '../../wire/failures.ts';
import { until } from '../../wire/until.ts';
import { must, pathWord } from '../shell/files.ts';
import { cannot, worldsOf } from '../shell/output.ts';
import { outcomeOf, vimCmd } from '../shell/tools.ts';
import { argument, type Context, change, findVm, notInTime, order, showsMs, vmOf } from './context.ts';
import { afterOtherTask, runTask } from './task.ts';

const startMs = 300_000;
const retryMs = 1000;
const powerOffMs = 60_000;

export async function answer(context: Context, id: string, question: string, choice: string): Promise<void> {
  const vm = await vmOf(context, id);
  if (vm.question?.id !== question)
    throw failure(
      'not-found',
      `${vm.name} on ${context.name} does not ask that question.`,
      'Look at it again.',
    );
  const command = vimCmd('vmsvc/message', ...[id, question, choice].map(argument));
  await change(
    context,
    `answer ${vm.name}`,
    command,
    async () => (await findVm(context, id))?.question?.id !== question,
  );
}

/** The default, "copied", would change its UUID and its MAC addresses. */
async function answerMoved(context: Context, { id, name, question }: VmwareVm): Promise<void> {
  if (question === undefined) return;
  const moved = question.choices.find(({ label }) => /moved/i.test(label));
  if (question.kind !== 'msg.uuid.altered' || moved === undefined)
    throw failure(
      'conflict',
      `${name} on ${context.name} waits for an answer.`,
      'Answer in the Host Client.',
      question.text,
    );
  await answer(context, id, question.id, moved.id).catch((error: unknown) => {
    // Someone else was quicker.
    if (!(error instanceof MinimeError) || error.kind !== 'not-found') throw error;
  });
}

/** A VM stays invalid after the lock on its `.vmx` has gone, until the host reads that again. */
async function mustBeValid(context: Context, { id, vmx }: VmwareVm): Promise<void> {
  await outcomeOf(context.shell, vimCmd('vmsvc/reload', argument(id)));
  if ((await vmOf(context, id)).valid) return;
  const what = `read ${vmx}`;
  await must(context.shell, what, `cat ${pathWord(vmx)} >/dev/null`);
  // The shell may be able to read a file that hostd finds locked.
  throw cannot(context.name, what, 'Another host has locked it, or it is damaged.', 'busy');
}

async function tryToStart(context: Context, id: string): Promise<void> {
  const before = await vmOf(context, id);
  if (!before.valid) await mustBeValid(context, before);
  // An earlier start may wait at its question.
  await answerMoved(context, before);
  const runs = (vm: VmwareVm): boolean => vm.valid && vm.power === 'on' && vm.question === undefined;
  if (runs(before)) return;
  const log = pathWord(`${posix.dirname(before.vmx)}/vmware.log`);
  await runTask(context, id, {
    what: `start ${before.name}`,
    command: vimCmd('vmsvc/power.on', argument(id)),
    kind: /powerOn/i,
    limitMs: startMs,
    // A VM may count as on before it has its locks.
    isDone: async (vm, hasEnded) => {
      await answerMoved(context, vm);
      return hasEnded && runs(vm);
    },
    explain: async () => {
      const script = `cat ${pathWord(before.vmx)} >/dev/null && tail -n 200 ${log} | grep -F '[msg.' | tail -n 8`;
      return (await outcomeOf(context.shell, script)).said;
    },
  });
}

/** How long the locks of a dead host may last on the datastores of this VM. */
async function lapseMsOf(context: Context, id: string): Promise<number> {
  const { vmx, disks } = await vmOf(context, id);
  const state = await context.inventory.state();
  const { locks } = context.times;
  const types = [vmx, ...disks.map(({ file }) => file)].map((file) => datastoreOf(state, file)?.type);
  return Math.max(...types.map((type) => (type === 'nfs' || type === 'nfs41' ? locks[type] : locks.vmfs)));
}

/** A host may wait for the locks of a dead one, or fail until they have lapsed. Only a lock that outlasts that holds. */
export async function start(context: Context, id: string): Promise<void> {
  const began = performance.now();
  for (;;) {
    const tried = performance.now();
    try {
      return await afterOtherTask(() => tryToStart(context, id));
    } catch (error) {
      const isLocked = error instanceof MinimeError && error.kind === 'busy';
      const leftMs = isLocked ? began + (await lapseMsOf(context, id)) - tried : 0;
      if (leftMs <= 0 || performance.now() - began > startMs) throw error;
      await systemClock.sleep(Math.min(retryMs, leftMs));
    }
  }
}

export async function shutdown(context: Context, id: string): Promise<void> {
  const { name, valid, power, hasTools } = await vmOf(context, id);
  if (valid && power === 'off') return;
  const what = `shut ${name} down`;
  if (!hasTools) throw cannot(context.name, what, 'VMware Tools do not run in it.', 'unsupported');
  await afterOtherTask(() => order(context, what, vimCmd('vmsvc/power.shutdown', argument(id))));
}

/** For a VM that hostd cannot stop, or cannot even read. False if it has no process. */
async function kill(context: Context, { name, vmx }: VmwareVm): Promise<boolean> {
  const worlds = async (): Promise<string[]> =>
    worldsOf((await must(context.shell, 'list the VMs that run', 'esxcli vm process list')).toString(), vmx);
  const running = await worlds();
  for (const world of running)
    await outcomeOf(
      context.shell,
      commandOf('esxcli', 'vm', 'process', 'kill', '--type=force', `--world-id=${world}`),
    );
  if (running.length === 0) return false;
  if (await until(showsMs, async () => (await worlds()).length === 0)) return true;
  throw notInTime(context, `end the process of ${name}`, showsMs);
}

export async function powerOff(context: Context, id: string): Promise<void> {
  const before = await vmOf(context, id);
  const isOff = ({ valid, power, question }: VmwareVm): boolean =>
    !valid || (power !== 'on' && question === undefined);
  const what = `power ${before.name} off`;
  const command = vimCmd('vmsvc/power.off', argument(id));
  try {
    if (!isOff(before))
      await runTask(context, id, { what, command, kind: /powerOff/i, limitMs: powerOffMs, isDone: isOff });
  } catch (error) {
    const isLost = error instanceof MinimeError && ['unreachable', 'not-found'].includes(error.kind);
    if (isLost || !(await kill(context, before))) throw error;
    if (!(await until(showsMs, async () => isOff(await vmOf(context, id))))) throw error;
  }
  // The power of an invalid VM means nothing.
  if (!(await vmOf(context, id)).valid) await kill(context, before);
}
