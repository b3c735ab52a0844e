import { setTimeout as sleep } from 'node:timers/promises';
import { builtInRoles, knownPrivileges } from '../accounts.ts';
import { autostartEntries, propertiesOf } from '../api/objects.ts';
import { guestIdOf, vmProperties } from '../api/vmObjects.ts';
import { record, save, switches, until } from '../host.ts';
import { bracketed } from '../storage/datastores.ts';
import { data, Fault, hostRef, invalidArgument, invalidState, list, notFound, ref, refs } from '../values.ts';
import { destroy, register, unregister, vms } from '../vms/inventory.ts';
import { createSnapshot, removeSnapshots } from '../vms/snapshots.ts';
import { recentTasks, Task, tasks } from '../vms/tasks.ts';
import type { Vm } from '../vms/vm.ts';
import { type Call, Failure, table, unknown } from './command.ts';
import { dump } from './dump.ts';

/** Returns what is left to print. */
type Run = (args: string[], call: Call) => string | void | Promise<string | void>;

function vmOf(id = ''): Vm {
  const vm = vms.get(id);
  if (vm === undefined) throw new Fault('NotFound', `Unable to find a VM corresponding to "${id}"`);
  return vm;
}

function flag(word = 'false'): boolean {
  if (!/^(true|false|0|1)$/.test(word)) throw unknown(`Invalid boolean value: ${word}`);
  return word === 'true' || word === '1';
}

async function finish(task: Task, failed: string, waits = true): Promise<void> {
  const fault = waits ? await task.done : undefined;
  if (fault !== undefined)
    throw new Failure(switches.faultFollowsVerb ? `${failed}: ${dump(fault)}` : failed);
}

function allVms(): string {
  const all = [...vms.values()];
  const rows = all.flatMap((vm) => {
    if (vm.config === undefined) return [];
    const version = `vmx-${(vm.vmx.get('virtualHW.version') ?? '').padStart(2, '0')}`;
    return [
      [vm.id, vm.name, bracketed(vm.path), guestIdOf(vm.config), version, vm.vmx.get('annotation') ?? ''],
    ];
  });
  const skipped = all
    .filter(({ config }) => config === undefined)
    .map(({ id }) => `Skipping invalid VM '${id}'\n`);
  return (
    skipped.join('') + table([['Vmid', 'Name', 'File', 'Guest OS', 'Version', 'Annotation'], ...rows], 3)
  );
}

function snapshotTree({ snapshots }: Vm): string {
  const lines = snapshots.flatMap(({ uid, name, description, createdAt }, depth) => {
    const at = new Date(createdAt);
    const dashes = '--'.repeat(depth);
    const day = `${at.getUTCMonth() + 1}/${at.getUTCDate()}/${at.getUTCFullYear()}`;
    const time = `${at.getUTCHours()}:${at.getUTCMinutes()}:${at.getUTCSeconds()}`;
    const facts = [
      `Name        : ${name}`,
      `Id        : ${uid}`,
      `Desciption  : ${description}`,
      `Created On  : ${day} ${time}`,
    ];
    return [
      `${dashes}|-${depth === 0 ? 'ROOT' : 'CHILD'}`,
      ...[...facts, 'State       : powered off'].map((fact) => `${dashes}--Snapshot ${fact}`),
    ];
  });
  return `${['Get Snapshot:', ...lines].join('\n')}\n`;
}

function message([id, question, choice]: string[]): string {
  const vm = vmOf(id);
  if (question !== undefined) {
    vm.answer(question, choice ?? '');
    return '';
  }
  if (vm.question === undefined) return 'No message.\n';
  const { text, choices, defaultIndex } = vm.question;
  const lines = choices.map(
    ({ key, label, summary }, index) =>
      `   ${key}. ${label} (${summary})${index === defaultIndex ? ' [default]' : ''}\n`,
  );
  return `Virtual machine message ${vm.question.id}:\n${text}\n${lines.join('')}`;
}

function updateAutostart([
  id,
  startAction = '',
  startDelay,
  startOrder,
  stopAction = '',
  stopDelay,
  waitForHeartbeat = '',
]: string[]): string {
  const numbers = {
    startDelay: Number(startDelay),
    startOrder: Number(startOrder),
    stopDelay: Number(stopDelay),
  };
  const isValid =
    /^(none|powerOn)$/i.test(startAction) &&
    /^(none|systemDefault|powerOff|suspend|guestShutdown)$/i.test(stopAction) &&
    /^(yes|no|systemDefault)$/.test(waitForHeartbeat) &&
    Object.values(numbers).every(Number.isInteger);
  if (!isValid) throw invalidArgument('spec.powerInfo');
  const entry = { vm: vmOf(id).id, startAction, stopAction, waitForHeartbeat, ...numbers };
  const others = record.autostart.entries.filter(({ vm }) => vm !== id);
  const ordered = others.filter((one) => one.startOrder > 0);
  const unordered = others.filter((one) => one.startOrder <= 0);
  if (entry.startOrder > (ordered.at(-1)?.startOrder ?? 0) + 1) throw invalidArgument('startOrder');
  const isListed = !/^none$/i.test(startAction) || !/^none$/i.test(stopAction);
  if (isListed && entry.startOrder > 0) ordered.splice(entry.startOrder - 1, 0, entry);
  else if (isListed) unordered.push(entry);
  record.autostart.entries = [
    ...ordered.map((one, index) => ({ ...one, startOrder: index + 1 })),
    ...unordered,
  ];
  save();
  return 'Updated AutoStart order.\n';
}

function setRole(
  entity: string | undefined,
  user = '',
  isGroup: string | undefined,
  role: string | undefined,
): void {
  const account = record.accounts[user];
  if (entity !== 'vim.Folder:ha-folder-root') throw unknown(`Invalid entity: ${entity}`);
  if (account === undefined || flag(isGroup)) {
    throw new Fault('UserNotFound', `The user or group named '${user}' does not exist.`, {
      principal: user,
      unresolved: false,
    });
  }
  if (
    role === undefined ? account.role === undefined : !builtInRoles.includes(role) && !(role in record.roles)
  )
    throw notFound();
  if (role === undefined) delete account.role;
  else account.role = role;
  save();
}

export async function setMaintenance(on: boolean): Promise<void> {
  if (record.maintenance === on) throw invalidState();
  if (on) await until(() => [...vms.values()].every(({ isOn }) => !isOn));
  record.maintenance = on;
  save();
}

/** With the least and the most arguments. */
const commands: Record<string, [least: number, most: number, run: Run]> = {
  'solo/registervm': [
    1,
    3,
    ([path = '', name]) => {
      const vm = register(path);
      if (name !== undefined && vm.config !== undefined) {
        vm.vmx.set('displayName', name);
        vm.store();
      }
      return `${vm.id}\n`;
    },
  ],
  'vmsvc/getallvms': [0, 0, allVms],
  'vmsvc/get.summary': [1, 1, ([id]) => `Listsummary:\n${dump(vmProperties(vmOf(id)).summary)}\n`],
  'vmsvc/get.tasklist': [1, 1, ([id]) => `${dump(vmProperties(vmOf(id)).recentTask)}\n`],
  'vmsvc/unregister': [1, 1, ([id]) => unregister(vmOf(id))],
  'vmsvc/destroy': [1, 1, ([id]) => destroy(vmOf(id))],
  'vmsvc/reload': [1, 1, ([id]) => void (vmOf(id).showsOn || vmOf(id).load())],
  'vmsvc/message': [1, 3, message],
  'vmsvc/power.getstate': [
    1,
    1,
    ([id]) => `Retrieved runtime info\nPowered ${vmOf(id).showsOn ? 'on' : 'off'}\n`,
  ],
  'vmsvc/power.shutdown': [1, 1, ([id]) => vmOf(id).shutDown()],
  'vmsvc/power.on': [
    1,
    1,
    ([id], call) => {
      const vm = vmOf(id);
      call.print('Powering on VM:\n');
      return finish(new Task(vm, 'powerOn', () => vm.powerOn()), 'Power on failed');
    },
  ],
  'vmsvc/power.off': [
    1,
    1,
    ([id], call) => {
      const vm = vmOf(id);
      call.print('Powering off VM:\n');
      const stop = (): void => {
        vm.requirePower(true);
        if (vm.question !== undefined) vm.requireUsable();
        vm.stop('hard');
      };
      return finish(new Task(vm, 'powerOff', stop), 'Power off failed');
    },
  ],
  'vmsvc/snapshot.get': [1, 1, ([id]) => snapshotTree(vmOf(id))],
  'vmsvc/snapshot.create': [
    2,
    5,
    ([id, name = '', description = '', memory, quiesce], call) => {
      const vm = vmOf(id);
      const quiesces = flag(quiesce);
      if (flag(memory)) throw unknown('Snapshots with memory are not simulated.');
      call.print('Create Snapshot:\n');
      const task = new Task(vm, 'createSnapshot', () => createSnapshot(vm, name, description, quiesces));
      return finish(task, 'Create snapshot failed', switches.snapshotCommandsWait);
    },
  ],
  'vmsvc/snapshot.remove': [
    2,
    3,
    ([id, uid, children], call) => {
      const vm = vmOf(id);
      const index = vm.snapshots.findIndex((snapshot) => String(snapshot.uid) === uid);
      if (index === -1) throw invalidArgument('snapshotId');
      const gone = vm.snapshots.slice(index, flag(children) ? undefined : index + 1);
      call.print('Remove Snapshot:\n');
      return finish(
        new Task(vm, 'remove', () => removeSnapshots(vm, gone)),
        'Remove snapshot failed',
        switches.snapshotCommandsWait,
      );
    },
  ],
  'vmsvc/snapshot.removeall': [
    1,
    1,
    ([id], call) => {
      const vm = vmOf(id);
      call.print('Remove All Snapshots:\n');
      return finish(
        new Task(vm, 'removeAllSnapshots', () => removeSnapshots(vm, vm.snapshots)),
        'Remove all snapshots failed',
      );
    },
  ],
  'vimsvc/task_list': [0, 0, () => `${dump(refs(recentTasks().map((task) => task.ref)))}\n`],
  'vimsvc/task_info': [
    1,
    1,
    ([id = '']) => {
      if (!tasks.has(id)) throw notFound();
      return `${dump(tasks.get(id)?.info)}\n`;
    },
  ],
  'vimsvc/auth/roles': [
    0,
    0,
    () => {
      const roles = [...builtInRoles, ...Object.keys(record.roles)].map((name) =>
        data('AuthorizationManager.Role', {
          system: builtInRoles.includes(name),
          name,
          privilege: list('string', record.roles[name] ?? []),
        }),
      );
      return `${dump(list('AuthorizationManager.Role', roles))}\n`;
    },
  ],
  'vimsvc/auth/role_add': [
    1,
    6,
    ([name = '', ...privileges]) => {
      if (builtInRoles.includes(name) || name in record.roles) {
        throw new Fault('AlreadyExists', `The specified key, name, or identifier '${name}' already exists.`, {
          name,
        });
      }
      if (!privileges.every((privilege) => knownPrivileges.includes(privilege)))
        throw invalidArgument('privIds');
      record.roles[name] = privileges;
      save();
    },
  ],
  'vimsvc/auth/role_remove': [
    1,
    2,
    ([name = '', failIfUsed]) => {
      if (!(name in record.roles)) throw notFound();
      const users = Object.values(record.accounts).filter(({ role }) => role === name);
      if (users.length > 0 && flag(failIfUsed)) throw new Fault('RemoveFailed', 'The role is in use.');
      for (const account of users) delete account.role;
      delete record.roles[name];
      save();
    },
  ],
  'vimsvc/auth/permissions': [
    0,
    0,
    () => {
      const entity = ref('Folder', 'ha-folder-root');
      const permissions = Object.entries(record.accounts).flatMap(([principal, { role }]) =>
        role === undefined
          ? []
          : data('AuthorizationManager.Permission', { entity, principal, group: false, propagate: true }),
      );
      return `${dump(list('AuthorizationManager.Permission', permissions))}\n`;
    },
  ],
  'vimsvc/auth/entity_permission_add': [
    5,
    5,
    ([entity, user, isGroup, role, propagate]) => {
      if (!flag(propagate)) throw unknown('Permissions that do not propagate are not simulated.');
      setRole(entity, user, isGroup, role);
    },
  ],
  'vimsvc/auth/entity_permission_remove': [
    3,
    3,
    ([entity, user, isGroup]) => setRole(entity, user, isGroup, undefined),
  ],
  'hostsvc/datastore/refresh': [
    1,
    1,
    ([name]) => {
      if (!record.datastores.some((one) => one.name === name)) throw notFound();
    },
  ],
  'hostsvc/hostsummary': [0, 0, () => `${dump(propertiesOf(hostRef)?.summary)}\n`],
  'hostsvc/maintenance_mode_enter': [0, 0, () => setMaintenance(true)],
  'hostsvc/maintenance_mode_exit': [0, 0, () => setMaintenance(false)],
  'hostsvc/autostartmanager/get_autostartseq': [
    0,
    0,
    () => `${dump(list('AutoStartPowerInfo', autostartEntries()))}\n`,
  ],
  'hostsvc/autostartmanager/update_autostartentry': [7, 7, updateAutostart],
  'hostsvc/autostartmanager/enable_autostart': [
    1,
    1,
    ([on]) => {
      record.autostart.enabled = flag(on);
      save();
      return `${record.autostart.enabled ? 'Enabled' : 'Disabled'} AutoStart\n`;
    },
  ],
};

export async function vimCmd([name = '', ...words]: string[], call: Call): Promise<void> {
  await until(() => !switches.hostdHangs);
  if (switches.vimCmdMs > 0) await sleep(switches.vimCmdMs);
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) throw unknown(`Invalid command '${name}'.`);
  const option = words.find((word) => word.startsWith('-'));
  if (option !== undefined && words[0] !== '--') throw unknown(`Invalid option '${option}'`);
  const args = option === undefined ? words : words.slice(1);
  const [least, most, run] = command;
  if (args.length < least || args.length > most)
    throw unknown(`${args.length < least ? 'Insufficient' : 'Too many'} arguments for ${name}.`);
  try {
    call.print((await run(args, call)) ?? '');
  } catch (error) {
    if (!(error instanceof Fault || error instanceof Failure)) throw error;
    throw new Failure(
      error instanceof Fault ? dump(error) : error.message,
      switches.failuresExitNonZero ? 1 : 0,
    );
  }
}
