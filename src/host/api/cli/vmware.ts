import { resolve } from 'node:path';
import type { Command } from 'commander';
import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { moveCommandSchema } from '../../../contract/host-api/kvmMove.ts';
import { type VmwareAction, vmwareCalls } from '../../../contract/host-api/vmwareCalls.ts';
import { vmwareFailoverCalls } from '../../../contract/host-api/vmwareFailoverCalls.ts';
import { type KeptVm, keptVms } from '../../cluster/vmware-access/keptVms.ts';
import {
  keeperHome,
  knownHost,
  kvmMoves,
  mustKeepVmware,
  vmwareSettings,
} from '../../cluster/vmware-access/settings.ts';
import { nodeNameOf } from '../../host.ts';
import { actOnVmware } from '../../vmware/actions.ts';
import { addVmwareHost, askForProbe, removeVmwareHost, setNetworks, vmwareKey } from '../../vmware/admin.ts';
import {
  chooseKvm,
  confirmOff,
  decideDown,
  endHeldAutostart,
  keepAutostart,
  planStop,
  protect,
  vmsDown,
} from '../../vmware/failover/admin.ts';
import { KeptFiles, keeperDisk } from '../../vmware/keptFiles.ts';
import { giveMoveCommand } from '../../vmware/moves/commands.ts';
import { readVmwareSection } from '../sections/vmware.ts';
import { adminHere } from './admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption, toNumber } from './backup/context.ts';
import { exitCodes } from './exitCodes.ts';
import { addDrillCommands } from './vmwareDrills.ts';
import { probeLines, vmwareLines } from './vmwareText.ts';
import { protectWarnings } from './vmwareWarnings.ts';

const actionTexts: Record<VmwareAction, string> = {
  start: 'start a VM',
  'shut-down': 'shut a VM down, through VMware Tools',
  'force-off': 'cut the power of a VM',
  'track-changes': 'switch changed block tracking on; under the free licence, that restarts the VM',
};

export function addVmwareCommands(program: Command, context: HostContext): void {
  const vmware = program
    .command('vmware')
    .description('hosts with ESXi or Workstation, and moves of their VMs to KVM');
  vmware
    .command('status')
    .description('the hosts, their VMs and the moves; complete on the host that looks after them')
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const section = await readVmwareSection(context.host);
      answer(context, flags, section, vmwareLines(section));
    });
  addHostCommands(vmware, context);
  addVmCommands(vmware, context);
  addFailoverCommands(vmware, context);
  addDrillCommands(vmware, context);
  addMoveCommands(
    vmware.command('move').description('move VMs to KVM; `status` shows how far they are'),
    context,
  );
}

function addHostCommands(vmware: Command, context: HostContext): void {
  const { host } = context;
  const done = (line: string): void => answer(context, {}, undefined, line);
  vmware
    .command('key')
    .description(
      'print the line that authorized_keys needs before `add`: in /etc/ssh/keys-root on ESXi, in ~/.ssh for Workstation',
    )
    .action(async () => done(await vmwareKey(host)));
  vmware
    .command('add <name> <address>')
    .description('set a host up, and probe it with a tiny VM; again to accept a new key or certificate')
    .requiredOption('--host-key <key>', 'its SSH host key: the type, a space, and the key')
    .option('--ssh-port <port>', 'of SSH', toNumber, 22)
    .option('--api-port <port>', 'of the API', toNumber, 443)
    .option('--workstation <user>', 'it is a Linux machine on which this account runs VMs of Workstation')
    .option('--folder <folders...>', 'with --workstation: the folders with its VMs')
    .action(async (name: string, address: string, flags: { workstation?: string; folder?: string[] }) => {
      const { workstation: user, folder: folders } = flags;
      const workstation = (user ?? folders) === undefined ? undefined : { user, folders };
      const params = checked(vmwareCalls['vmware.add'].params, {
        host: { name, address, ...flags, workstation },
      });
      await addVmwareHost(host, { ...params, by: await adminHere(host) });
      done(`${name} is added. Its probe takes a minute or two: vmcl vmware probe ${name}`);
    });
  vmware
    .command('remove <name>')
    .description("remove Minime's account and key from a host, and forget it")
    .option('--force', 'forget it also if that fails')
    .action(async (name: string, { force }: { force?: boolean }) => {
      await removeVmwareHost(host, { name, force, by: await adminHere(host) });
      done(`${name} is removed.`);
    });
  vmware
    .command('probe <name>')
    .description('what a host has proved')
    .option('--again', 'have it probed again')
    .option(...jsonOption)
    .action(async (name: string, flags: JsonFlag & { again?: boolean }) => {
      if (flags.again === true) await askForProbe(host, name);
      const { probe, probeWanted } = knownHost(await vmwareSettings.read(host.engine), name);
      const isOpen = probe === undefined || probeWanted === true;
      answer(
        context,
        flags,
        isOpen ? null : probe,
        isOpen ? 'Its probe has not ended yet.' : probeLines(probe),
      );
    });
  vmware
    .command('network <port-group> [bridge]')
    .description('connect the cards of a port group to this bridge on KVM, or to nothing')
    .option('--libvirt', 'it is a network of libvirt, not a bridge')
    .action(async (group: string, name: string | undefined, { libvirt }: { libvirt?: boolean }) => {
      const to = name === undefined ? null : { kind: libvirt === true ? 'network' : 'bridge', name };
      await setNetworks(host, checked(vmwareCalls['vmware.networks'].params, { networks: { [group]: to } }));
      done(`On KVM, "${group}" is connected to ${name ?? 'nothing'}.`);
    });
}

function addVmCommands(vmware: Command, context: HostContext): void {
  const { host, terminal, finish } = context;
  const find = async (vm: string): Promise<KeptVm> => {
    await mustKeepVmware(host);
    return oneOf(await keptVms(host), vm);
  };
  for (const [action, text] of Object.entries(actionTexts) as [VmwareAction, string][]) {
    vmware
      .command(`${action} <vm>`)
      .description(text)
      .action(async (vm: string) => {
        const { uuid, host: name } = await find(vm);
        const [result] = await actOnVmware(host, {
          host: name,
          uuids: [uuid],
          action,
          by: await adminHere(host),
        });
        if (result?.problem !== undefined) throw new MinimeError(result.problem);
        finish(exitCodes.done);
      });
  }
  vmware
    .command('vmx <vm>')
    .description('print the last copy of its .vmx, also if its host is lost')
    .action(async (vm: string) => {
      const { uuid, name, host: from } = await find(vm);
      const disk = await keeperDisk(
        host,
        (await keeperHome(host, await vmwareSettings.read(host.engine))) ?? '',
      );
      const copy = disk && (await new KeptFiles(disk, from).vmx(uuid));
      if (copy === undefined)
        throw new MinimeError({
          kind: 'not-found',
          message: `There is no copy of the .vmx of ${name}.`,
          remedy: 'Look at "vmcl vmware status".',
        });
      terminal.output.write(Buffer.from(copy.bytes, 'base64'));
      finish(exitCodes.done);
    });
}

function addFailoverCommands(vmware: Command, context: HostContext): void {
  const { host } = context;
  const give = async (work: (by: string | undefined) => Promise<void>): Promise<void> => {
    await work(await adminHere(host));
    answer(context, {}, undefined, 'Follow it with: vmcl vmware status');
  };
  vmware
    .command('protect <hosts...>')
    .description('switch failover on for these hosts')
    .option('--off', 'switch it off')
    .action(async (names: string[], { off }: { off?: boolean }) => {
      const settings = await vmwareSettings.read(host.engine);
      for (const name of names) knownHost(settings, name);
      const hosts = settings.hosts.flatMap((known) =>
        (names.includes(known.name) ? !off : known.protected) ? known.name : [],
      );
      await give(async (by) => {
        await protect(host, { hosts, by });
        if (!off) context.terminal.error.write(await protectWarnings(host, names));
      });
    });
  vmware
    .command('confirm-off <name>')
    .description('confirm that a silent host is off')
    .requiredOption('--yes', 'if it is not, VMs may run twice')
    .action((target: string) => give((by) => confirmOff(host, { target, by })));
  vmware
    .command('keep-autostart <vm>')
    .description(
      'let ESXi itself start a VM on a local datastore, because a Linux host needs it in order to start',
    )
    .option('--off', 'let Minime start it again')
    .action((vm: string, { off }: { off?: boolean }) =>
      give(async (by) => {
        await mustKeepVmware(host);
        await keepAutostart(host, oneOf(await keptVms(host), vm), !off, by);
      }),
    );
  vmware
    .command('forget-autostart <vm>')
    .description('do not start a VM with its host any more, whose autostart Minime has taken over')
    .action((vm: string) =>
      give(async (by) => {
        await mustKeepVmware(host);
        await endHeldAutostart(host, oneOf(await keptVms(host), vm), by);
      }),
    );
  vmware
    .command('plan-stop <name>')
    .description('let the silence of a host start nothing')
    .option('--end', 'end the planned stop')
    .action((name: string, { end }: { end?: boolean }) =>
      give((by) => planStop(host, { name, stopped: !end, by })),
    );
  for (const [what, text] of [
    ['try-again', 'try a VM that stays down at once'],
    ['leave-off', 'stop trying to start a VM'],
  ] as const)
    vmware
      .command(`${what} <vm>`)
      .description(text)
      .action((vm: string) =>
        give(async (by) => decideDown(host, { uuids: [oneOf(await vmsDown(host), vm).uuid], what, by })),
      );
  vmware
    .command('to-kvm <vm>')
    .description('let a VM start on KVM from its last restore point if no VMware host can take it')
    .option('--from <repository>', 'the name of its backup repository')
    .option('--into <folder>', 'where its disks go')
    .option('--to <host>', 'the Linux host that starts it; default: this one')
    .option('--off', 'withdraw that')
    .action(
      async (
        vm: string,
        { from, into, to, off }: { from?: string; into?: string; to?: string; off?: boolean },
      ) => {
        await mustKeepVmware(host);
        const target = off
          ? null
          : { to: to ?? (await nodeNameOf(host)), folder: into && resolve(into), repository: from };
        const params = checked(vmwareFailoverCalls['vmware.toKvm'].params, {
          uuids: [oneOf(await keptVms(host), vm).uuid],
          target,
        });
        await give((by) => chooseKvm(host, { ...params, by }));
      },
    );
}

function addMoveCommands(move: Command, context: HostContext): void {
  const { host } = context;
  const give = async (command: object): Promise<void> => {
    await giveMoveCommand(host, checked(moveCommandSchema, command), await adminHere(host));
    answer(context, {}, undefined, 'Follow it with: vmcl vmware status');
  };
  move
    .command('prepare <vms...>')
    .description('copy VMs while they run, test-boot them, and forecast their downtime')
    .requiredOption('--through <repository>', 'the name of a backup repository')
    .requiredOption('--into <folder>', 'where their disks go')
    .option('--to <host>', 'the Linux host that starts them; default: this one')
    .action(async (vms: string[], { through, into, to }: { through: string; into: string; to?: string }) => {
      await mustKeepVmware(host);
      const kept = await keptVms(host);
      const uuids = vms.map((vm) => oneOf(kept, vm).uuid);
      await give({
        kind: 'prepare',
        uuids,
        repository: through,
        folder: resolve(into),
        to: to ?? (await nodeNameOf(host)),
      });
    });
  const decide = (kind: string, text: string): Command =>
    move
      .command(`${kind} <vms...>`)
      .description(text)
      .action(async (vms: string[], flags: object) => {
        const { moves } = await kvmMoves.read(host.engine);
        await give({ ...flags, kind, uuids: vms.map((vm) => oneOf(moves, vm).uuid) });
      });
  decide('switch', 'shut them down, one after the other, and start them on KVM').option(
    '--force',
    'cut the power of a guest that does not shut down',
  );
  decide('cancel', 'leave them on VMware; during go-back, on KVM');
  decide(
    'go-back',
    'shut them down, start their old files on VMware, then remove them from KVM',
  ).requiredOption('--yes', 'they lose all that they have written on KVM');
  decide('forget', 'drop moves that have ended or are stuck from the list; starts and deletes nothing');
}

function oneOf<T extends { uuid: string; name: string }>(vms: readonly T[], wanted: string): T {
  const [vm, other] = vms.filter(({ uuid, name }) => uuid === wanted || name === wanted);
  if (vm !== undefined && other === undefined) return vm;
  throw new MinimeError({
    kind: vm === undefined ? 'not-found' : 'conflict',
    message: vm === undefined ? `There is no such VM: ${wanted}.` : `Several VMs are called ${wanted}.`,
    remedy: '"vmcl vmware status" lists their names and UUIDs.',
  });
}

function checked<T>(schema: z.ZodType<T>, typed: unknown): T {
  const { data, error } = schema.safeParse(typed);
  if (error === undefined) return data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'That is not valid.',
    cause: z.prettifyError(error),
  });
}
