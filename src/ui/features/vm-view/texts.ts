import type { VmView } from '../../routes/routes.ts';

const views: Record<VmView, string> = { screen: 'screen', console: 'serial console' };

/** Why there is nothing to see. */
const nothing = {
  notConnected: (vm: string) => `The host of ${vm} is not connected`,
  notConnectedBody: (view: VmView) =>
    `Its ${views[view]} appears here as soon as a host that runs it is connected.`,
  notRunning: (vm: string) => `${vm} is not running`,
  notRunningBody: (view: VmView) => `Start it, and its ${views[view]} appears here.`,
  starting: (vm: string) => `${vm} is starting`,
  startingBody: (view: VmView) => `Its ${views[view]} appears here in a moment.`,
  embedded: (vm: string, view: VmView) => `${vm} has no ${views[view]}`,
  embeddedBody:
    'It is a VM of the embedded cluster: Minime simulates it, and no guest system runs in it. VMs on real hosts show theirs here.',
};

const screen = {
  label: (vm: string) => `Screen of ${vm}`,
  ctrlAltDel: 'Send Ctrl+Alt+Del',
  fullScreen: 'Full screen',
  fit: 'Fit to window',
  viewOnly: 'View only',
  hint: 'Click the screen to type into it.',
  tryAgain: 'Try again',
  connecting: (host: string) => `Connecting to ${host}`,
  connected: (host: string) => `Connected through ${host}`,
  closed: (vm: string) => `The screen of ${vm} was closed.`,
  reconnecting: 'Reconnecting.',
};

export const texts = {
  stateOn: (state: string, hosts: readonly string[]) => `${state} on ${hosts.join(', ')}`,
  nothing,
  screen,
};
