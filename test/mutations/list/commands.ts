import type { Mutation } from '../mutation.ts';

const file = 'src/embedded/scriptCommands.test.ts';

/** These changes each let a script harm a VM, or believe that it may reboot a host. */
export const commands: Mutation[] = [
  {
    name: 'force-off-unconfirmed',
    promise: 'A command cuts the power of a VM only with --yes.',
    file: 'src/host/api/cli/scripts/vms.ts',
    from: "action === 'force-off' && flags.yes !== true",
    to: 'false',
    caughtBy: {
      file,
      name: 'stops, starts and migrates VMs of other hosts, and changes nothing the second time',
    },
  },
  {
    name: 'maintenance-not-empty',
    promise: 'The command for a maintenance fails if a VM stays on the host.',
    file: 'src/host/api/cli/scripts/maintenance.ts',
    from: 'moved.length === vms.length',
    to: 'true',
    caughtBy: {
      file,
      name: 'sets the policy by names, and fails a maintenance that leaves a VM on the host',
    },
  },
];
