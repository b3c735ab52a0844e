import type { HostView, Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { LabConsole } from '../../support/labConsole.ts';
import type { Lab } from '../lab.ts';
import { type HostName, hostNames, type MachineName } from './hardware.ts';
import { loginKey } from './machine.ts';
import type { Machines } from './machines.ts';
import { during, until } from './progress.ts';

/** Emulated machines, and a console that knows the hosts among them. */
export class Site {
  readonly machines: Machines;
  readonly console: LabConsole;

  private constructor(machines: Machines, console_: LabConsole) {
    this.machines = machines;
    this.console = console_;
  }

  static async open(machines: Machines): Promise<Site> {
    const hosts = ([...hostNames, 'nas'] as const).map((name) => ({
      name,
      address: '127.0.0.1',
      sshPort: machines.room.sshPorts[name],
      hostKeyFingerprint: machines[name].fingerprint,
    }));
    // To log in, the console needs no more of a lab than this.
    const lab = { hosts, sshKeyPath: loginKey(machines.room) } as unknown as Lab;
    return new Site(machines, await LabConsole.open(lab));
  }

  async logIn(names: readonly MachineName[] = hostNames): Promise<void> {
    await during('the console has logged in', () => this.console.addHosts(names));
  }

  /** Resolves with the first answer of `look` that is neither undefined nor false. */
  until<T>(what: string, look: (snapshot: Snapshot) => T | undefined | false): Promise<T> {
    let state = '';
    const lookOnce = async (): Promise<T | undefined | false> => {
      const snapshot = await this.console.snapshot();
      state = summaryOf(snapshot);
      return look(snapshot);
    };
    return until(what, lookOnce, () => state);
  }

  /** The same, for what one host reports while it is connected. */
  untilHost<T>(
    host: HostName,
    what: string,
    look: (sections: HostView['sections']) => T | undefined | false,
  ): Promise<T> {
    return this.until(what, ({ hosts }) => {
      const view = hosts.find(({ entry }) => entry.id === this.console.hostIds.get(host));
      return view?.connection.state === 'online' && look(view.sections);
    });
  }

  async untilHealthy(): Promise<void> {
    await this.until('both hosts are in good order', (snapshot) => {
      const hosts = snapshot.hosts.filter(({ entry }) => entry.id !== this.console.hostIds.get('nas'));
      return isHealthy({ ...snapshot, hosts }, hostNames.length);
    });
  }

  clusterId(): Promise<string> {
    return this.until('the console sees the cluster', ({ hosts }) =>
      hosts.map(({ sections }) => sections.cluster?.id).find((id) => id !== undefined),
    );
  }
}

/** What goes on, in one line. */
function summaryOf({ hosts, operations }: Snapshot): string {
  const steps = operations
    .filter(({ state }) => state === 'running')
    .flatMap((operation) => operation.steps.filter(({ state }) => state === 'running'))
    .map(({ host, title }) => `${host ?? 'cluster'}: ${title}`);
  const states = hosts.map(({ connection, sections: { cluster, system } }, index) => {
    const name = hostNames[index] ?? 'the witness';
    if (connection.state !== 'online' || cluster === undefined) return `${name} is ${connection.state}`;
    if (system?.selfTest?.step !== undefined) return `${name} tests itself: ${system.selfTest.step}`;
    const members = cluster.members.filter(({ online }) => online).length;
    const disks = cluster.quorumDisks.filter(({ mountedOn }) => mountedOn === name).length;
    return `${name} sees ${members} members and has ${disks} quorum disks`;
  });
  return `Now: ${(steps.length > 0 ? steps : states).join('; ')}.`;
}
