import { MinimeError } from '../../../../../contract/errors.ts';
import type { VmwareVm } from '../../../../../contract/vmware/vmwareState.ts';
import type { Shell } from '../../ssh/shell.ts';
import { failure } from '../../wire/failures.ts';
import { until } from '../../wire/until.ts';
import type { Inventory } from '../api/inventory.ts';
import type { Api } from '../api/session.ts';
import { cannot, hasFailed } from '../shell/output.ts';
import type { SettingsSaver } from '../shell/settingsSaver.ts';
import { type Jobs, outcomeOf } from '../shell/tools.ts';

/** The ways into one host. Changes go through the shell, and the API tells whether they took place. */
export interface Context {
  /** Of the host. */
  name: string;
  ownPrefix: string;
  shell: Shell;
  jobs: Jobs;
  settings: SettingsSaver;
  times: { locks: Record<'vmfs' | 'nfs' | 'nfs41', number> };
  readonly api: Api;
  readonly inventory: Inventory;
}

/** For the API to show what a command has done. */
export const showsMs = 20_000;

export async function findVm({ inventory }: Context, id: string): Promise<VmwareVm | undefined> {
  return (await inventory.state()).vms.find((vm) => vm.id === id);
}

export async function vmOf(context: Context, id: string): Promise<VmwareVm> {
  const vm = await findVm(context, id);
  if (vm !== undefined) return vm;
  throw failure(
    'not-found',
    `${context.name} has no VM with the ID ${id}.`,
    'Check where the VM is registered.',
  );
}

/** `vim-cmd` would take it for an option. */
export function argument(text: string): string {
  if (text !== '' && !text.startsWith('-')) return text;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `ESXi cannot be given "${text}" as a name or an ID.`,
  });
}

export const notInTime = ({ name }: Context, what: string, ms: number): MinimeError =>
  failure(
    'timeout',
    `${name} did not ${what} within ${Math.round(ms / 1000)} s.`,
    'Look at its tasks in the Host Client. It may still be at work.',
  );

/** Runs a short command. It has succeeded if `isDone` says so, whatever it has printed. */
export async function change(
  context: Context,
  what: string,
  command: string,
  isDone: (said: string) => Promise<boolean>,
): Promise<void> {
  const outcome = await outcomeOf(context.shell, command);
  if (await until(hasFailed(outcome) ? 0 : showsMs, () => isDone(outcome.said))) return;
  throw hasFailed(outcome) ? cannot(context.name, what, outcome.said) : notInTime(context, what, showsMs);
}

/** For a command whose effect the API does not show. */
export async function order({ name, shell }: Context, what: string, command: string): Promise<void> {
  const outcome = await outcomeOf(shell, command);
  if (hasFailed(outcome)) throw cannot(name, what, outcome.said);
}
