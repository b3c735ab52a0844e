import { until } from '../../wire/until.ts';
import { Fault, field, valueOf } from '../api/soap.ts';
import { taskOf } from '../api/tasks.ts';
import { pathWord } from '../shell/files.ts';
import { cannot, registeredId } from '../shell/output.ts';
import { vimCmd } from '../shell/tools.ts';
import { argument, type Context, change, findVm, notInTime, order, vmOf } from './context.ts';

const reconfigureMs = 120_000;

export async function register(context: Context, vmx: string): Promise<string> {
  const what = `register ${vmx}`;
  const before = (await context.inventory.state()).vms;
  if (before.some((vm) => vm.vmx === vmx))
    throw cannot(context.name, what, 'It is registered already.', 'conflict');
  let id: string | undefined;
  await change(context, what, `${vimCmd('solo/registervm')} ${pathWord(vmx)}`, async (said) => {
    const added = (await context.inventory.state()).vms.filter(
      (vm) => !before.some((old) => old.id === vm.id),
    );
    id = (added.find((vm) => vm.id === registeredId(said)) ?? added.find((vm) => vm.vmx === vmx))?.id;
    return id !== undefined;
  });
  context.settings.saveInBackground();
  return id ?? '';
}

export async function unregister(context: Context, id: string): Promise<void> {
  const { name, valid, power } = await vmOf(context, id);
  const what = `unregister ${name}`;
  if (valid && power === 'on') throw cannot(context.name, what, 'It is on.', 'conflict');
  const isGone = async (): Promise<boolean> => (await findVm(context, id)) === undefined;
  await change(context, what, vimCmd('vmsvc/unregister', argument(id)), isGone);
  await context.settings.save();
}

export async function reload(context: Context, id: string): Promise<void> {
  const { name } = await vmOf(context, id);
  await order(context, `read the settings of ${name} again`, vimCmd('vmsvc/reload', argument(id)));
}

export async function enableTracking(context: Context, id: string): Promise<void> {
  const { api } = context;
  const what = `switch on changed block tracking for ${(await vmOf(context, id)).name}`;
  const spec = field('spec', [field('changeTrackingEnabled', true)]);
  const started = await api.use((session) =>
    session.call('ReconfigVM_Task', { type: 'VirtualMachine', id }, spec),
  );
  const hasEnded = await until(reconfigureMs, async () => {
    const { isDone, error } = await api.use((session) => taskOf(session, valueOf(started)));
    if (error !== undefined) throw new Fault(context.name, `to ${what}`, error.type, error.said);
    return isDone;
  });
  if (!hasEnded) throw notInTime(context, what, reconfigureMs);
  context.inventory.doubt();
}
