import { listed } from '../../../contract/listed.ts';

export const texts = {
  title: 'If the power fails?',
  notConnected: 'No host is connected, so it cannot be calculated.',
  takes: (time: string) => `The site takes about ${time} to stop.`,
  order: 'The order of the stop',
  lastWrites: 'Last writes to replicas, and power-off',
  ups: {
    open: 'Set the UPS’s time…',
    title: 'How long does the UPS allow?',
    action: 'Save',
    label: 'Seconds from the order to stop until the power is cut',
    help: 'Minime warns if the site takes longer to stop. Leave empty for no warning.',
    how: 'Minime does not watch the UPS. Have its software run this command on each host when the battery is low:',
    command: (seconds: number) => `vmcl site stop --within ${seconds}`,
  },
  stop: {
    action: 'Shut the site down',
    title: (site: string) => `Shut the site ${site} down?`,
    expected: 'the name of the site',
    order: 'The VMs shut down in this order, and then the hosts power off:',
    powerOff: (hosts: readonly string[]) => `Power-off of ${listed(hosts)}`,
    notConnected: (hosts: readonly string[]) =>
      `Not connected: ${listed(hosts)}. The other hosts pass the order on if they can.`,
    unprotected: (hosts: readonly string[]) =>
      `VMware hosts that are not protected stay on, with their VMs: ${listed(hosts)}.`,
    final: 'This cannot be called off, and Minime cannot switch the hosts on again.',
    afterwards: {
      cluster:
        'Nothing fails over. When you switch the hosts on, the VMs that ran start again in their order.',
      singleHost: 'When you switch the host on, only the VMs with autostart start again.',
    },
    leftOn: 'A witness and the storage are left on. Switch them off last, and on first.',
    within: 'Time allowed, in seconds',
    withinHelp: (time: string) =>
      `The stop should take about ${time}. VMs that still run shortly before this time is up are forced off.`,
  },
};
