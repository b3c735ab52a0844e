import type { Command } from 'commander';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { vmwareActions } from '../../../../contract/host-api/vmwareCalls.ts';
import { listed } from '../../../../contract/listed.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { type PowerAction, powerActions, type VmResult } from '../../../../contract/vm/vmPower.ts';
import type { InventoryVm } from '../../../../health/inventory/inventoryVm.ts';
import { doneWords } from '../../../actions/vms/words.ts';
import type { Host } from '../../../host.ts';
import { adminHere } from '../admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from '../backup/context.ts';
import { exitCodes } from '../exitCodes.ts';
import { askHost, hostNames } from './askHost.ts';
import { placeOf, readVms, type SiteVms, theVm, unknownThere } from './findVms.ts';
import { type Ending, exitCodeOfVms, type Outcome, type VmOutcome, withOutcome } from './outcome.ts';
import { hostCalled } from './typedNames.ts';

const descriptions: Readonly<Record<PowerAction, string>> = {
  start: 'start VMs (names or UUIDs) on the hosts that have them',
  'shut-down': 'ask the guests to shut down, and wait until they are off; no failover starts them then',
  reboot: 'ask the guests to reboot; each run reboots them again',
  pause: 'halt VMs, which keep their memory',
  resume: 'let paused VMs run again',
  'force-off': 'cut the power of VMs; what their guests have not written is lost',
};

export function addVmCommands(program: Command, context: HostContext): void {
  const { host } = context;
  const vm = program.command('vm').description('start, stop and migrate the VMs of any host');
  vm.command('list')
    .description('the VMs of all hosts; exits with 6 if a host does not tell its VMs')
    .option(...jsonOption)
    .action((flags: JsonFlag) => list(context, flags));
  for (const action of powerActions) {
    const command = vm.command(`${action} <vms...>`).description(descriptions[action]);
    if (action === 'force-off') command.option('--yes', 'do it; without this it is refused');
    command.option(...jsonOption).action((typed: string[], flags: JsonFlag & { yes?: boolean }) =>
      withOutcome(context, flags, async (outcome) => {
        const { vms, silent } = await choose(host, typed);
        if (action === 'force-off' && flags.yes !== true) throw unconfirmed(vms);
        const results = await power(host, action, { vms, silent });
        return ending(outcome, results, ({ name, host: on, changed }) =>
          changed
            ? `${name} was ${doneWords[action]} on ${on}.`
            : `${name} is ${stateWords[action]} already.`,
        );
      }),
    );
  }
  vm.command('migrate <vms...>')
    .description('migrate running VMs live, and wait until they have arrived')
    .requiredOption('--to <host>', 'the host that is to run them')
    .option(...jsonOption)
    .action((typed: string[], flags: JsonFlag & { to: string }) =>
      withOutcome(context, flags, async (outcome) => {
        const to = hostCalled(flags.to, await hostNames(host));
        const { vms, silent } = await choose(host, typed);
        const results = await Promise.all(vms.map((one) => migrate(host, one, to, silent)));
        return ending(outcome, results, ({ name, changed }) =>
          changed ? `${name} was migrated to ${to}.` : `${name} is on ${to} already.`,
        );
      }),
    );
}

const stateWords: Readonly<Record<PowerAction, string>> = {
  start: 'running',
  'shut-down': 'off',
  reboot: 'rebooted',
  pause: 'paused',
  resume: 'running',
  'force-off': 'off',
};

async function list(context: HostContext, flags: JsonFlag): Promise<void> {
  const { vms: found, silent } = await readVms(context.host);
  const vms = found
    .map((vm) => ({ uuid: vm.uuid, name: vm.name, host: placeOf(vm), home: vm.home, state: stateOf(vm) }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  if (silent.length > 0) context.terminal.error.write(`The VMs of ${listed(silent)} are not known now.\n`);
  const lines = vms.map(({ uuid, name, host, state }) => [name, state, host, uuid].join('  '));
  answer(context, flags, { vms, silent }, lines, silent.length === 0 ? exitCodes.done : exitCodes.partly);
}

const stateOf = ({ live, state }: InventoryVm): InventoryVm['state'] => (live ? state : 'unknown');

/** Finds all VMs before anything is done, so that a misspelt name changes nothing. */
async function choose(host: Host, typed: readonly string[]): Promise<SiteVms> {
  const site = await readVms(host);
  return { ...site, vms: [...new Set(typed.map((each) => theVm(each, site)))] };
}

function ending(outcome: Outcome, vms: VmOutcome[], lineOf: (vm: VmOutcome) => string): Ending {
  outcome.vms = vms;
  outcome.changed = vms.some(({ changed }) => changed);
  const lines = vms.filter(({ changed, problem }) => changed || problem === undefined).map(lineOf);
  return { lines, exitCode: exitCodeOfVms(vms) };
}

/** Why the console would offer no action for this VM. The host that has the VM checks all the rest. */
function obstacleTo(vm: InventoryVm, silent: readonly string[]): ErrorInfo | undefined {
  const { name, kvm, live, state, copy } = vm;
  if (!live) return unknownThere(name, [placeOf(vm)]);
  // What is off here may be the definition that a migration or a failover has left behind.
  if (kvm !== undefined && !isActive(state) && silent.length > 0) return unknownThere(name, silent);
  if (kvm !== undefined && kvm.left !== null)
    return {
      kind: 'conflict',
      message: `${name} is down together with ${vm.home}.`,
      remedy: 'Use "vmcl try-again" or "vmcl leave-off", or Start on… in the console.',
    };
  if (copy === undefined && (kvm?.runningOn.length ?? 0) <= 1) return undefined;
  return {
    kind: 'conflict',
    message: `${name} was left alone, because more than one host claims to have it.`,
    remedy:
      'If it is being migrated, try again. Otherwise see "vmcl copies list", and decide which copy is the VM.',
  };
}

/** Calls all hosts at once, each with all of its VMs, so that it starts them in their order. */
async function power(host: Host, action: PowerAction, { vms, silent }: SiteVms): Promise<VmOutcome[]> {
  const by = await adminHere(host);
  const due = vms.filter((vm) => obstacleTo(vm, silent) === undefined);
  // A machine may have both libvirt and Workstation.
  const groupOf = (vm: InventoryVm): string => `${vm.platform} ${placeOf(vm)}`;
  const order = async (first: InventoryVm): Promise<{ results: VmResult[] }> => {
    const uuids = due.filter((vm) => groupOf(vm) === groupOf(first)).map(({ uuid }) => uuid);
    if (first.kvm !== undefined)
      return await askHost(host, placeOf(first), 'vm.power', { uuids, action, by });
    const ofVmware = vmwareActions.find((each) => each === action);
    if (ofVmware === undefined) throw new MinimeError(notOnVmware(first, doneWords[action]));
    return await askHost(host, first.reporter, 'vmware.act', {
      host: first.home,
      uuids,
      action: ofVmware,
      by,
    });
  };
  const answers = new Map<string, Promise<{ results: VmResult[] }>>();
  const resultOf = async (vm: InventoryVm): Promise<Omit<VmResult, 'uuid'>> => {
    if (!due.includes(vm)) return { problem: obstacleTo(vm, silent) };
    const asked = answers.get(groupOf(vm)) ?? order(vm);
    answers.set(groupOf(vm), asked);
    try {
      return (await asked).results.find(({ uuid }) => uuid === vm.uuid) ?? {};
    } catch (error) {
      return { problem: toErrorInfo(error) };
    }
  };
  return await Promise.all(
    vms.map(async (vm) => {
      const { problem, unsaved, wasDone } = await resultOf(vm);
      const changed = problem === undefined && wasDone !== true;
      // An action that a failover would undo does not count as done.
      return { uuid: vm.uuid, name: vm.name, host: placeOf(vm), changed, problem: problem ?? unsaved };
    }),
  );
}

async function migrate(
  host: Host,
  vm: InventoryVm,
  to: string,
  silent: readonly string[],
): Promise<VmOutcome> {
  const { uuid, name } = vm;
  const stays = { uuid, name, host: placeOf(vm), changed: false };
  const problem = vm.kvm === undefined ? notOnVmware(vm, 'migrated') : obstacleTo(vm, silent);
  if (problem !== undefined || stays.host === to) return { ...stays, problem };
  try {
    await askHost(host, stays.host, 'vm.migrate', { uuid, to, by: await adminHere(host) });
    return { uuid, name, host: to, changed: true };
  } catch (error) {
    return { ...stays, problem: toErrorInfo(error) };
  }
}

const notOnVmware = ({ platform }: InventoryVm, done: string): ErrorInfo => ({
  kind: 'invalid-input',
  message: `VMs on ${platform} cannot be ${done} by Minime.`,
  remedy: 'Do that in VMware, or move them to KVM with "vmcl vmware move".',
});

const unconfirmed = (vms: readonly InventoryVm[]): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `This would cut the power of ${listed(vms.map((vm) => `${vm.name} on ${placeOf(vm)}`))}. Nothing was changed.`,
    cause: 'What a guest has not written to its disks would be lost.',
    remedy: 'To do it, add --yes.',
  });
