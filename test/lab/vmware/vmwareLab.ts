import { MinimeError } from '../../../src/contract/errors.ts';
import type { HostCallName } from '../../../src/contract/host-api/hostProtocol.ts';
import type { KvmMove } from '../../../src/contract/host-api/kvmMove.ts';
import type { VmwareSection } from '../../../src/contract/host-api/vmwareSection.ts';
import type { ProbeReport } from '../../../src/contract/vmware/probe.ts';
import type { Manifest } from '../../../src/host/backup/targets/repository/points/manifest.ts';
import { LabConsole } from '../../support/labConsole.ts';
import { waitUntil } from '../../support/progress.ts';
import type { CommandResult } from '../command.ts';
import type { EsxiHost } from '../esxi/host.ts';
import { EsxiSite, type SiteOptions } from '../esxi/site.ts';
import { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';

export const linux = 'n1';
export const repository = `${sharedMountPoint}/backups`;

export type Backup = Manifest & { read: number; milliseconds: number };

/** One Linux host that looks after simulated ESXi hosts, driven by its command line. */
export class VmwareLab {
  readonly lab: Lab;
  readonly site: EsxiSite;

  private constructor(lab: Lab, site: EsxiSite) {
    this.lab = lab;
    this.site = site;
  }

  /** The Linux host is set up as a single host, with the repository Backups. No ESXi host is added yet. `machines`: further Linux hosts, which stay bare. */
  static async start(
    name: string,
    { machines = 0, ...options }: SiteOptions & { machines?: number },
    openConsole = (lab: Lab): Promise<LabConsole> => LabConsole.open(lab),
  ): Promise<VmwareLab> {
    const lab = await Lab.fresh({ name, hosts: 1 + machines });
    const console_ = await openConsole(lab);
    try {
      await console_.addHosts([linux]);
      const { operationId } = await console_.call('deploy.alone', {
        hostId: console_.hostIds.get(linux) ?? '',
      });
      const { error } = await console_.finished(operationId);
      if (error !== undefined) throw new MinimeError(error);
    } finally {
      await console_.close();
    }
    const started = new VmwareLab(lab, await EsxiSite.start({ ...options, lab }));
    await lab.exec(linux, ['mkdir', repository]);
    await started.vmcl('backup', 'init', repository, '--on-system-disk');
    const settings = {
      revision: 0,
      settings: { repositories: [{ name: 'Backups', folder: repository }], jobs: [] },
    };
    await lab.exec(linux, ['vmcl', 'backup', 'settings', '--set'], { stdin: JSON.stringify(settings) });
    await started.vmcl('vmware', 'network', 'VM Network', 'vmbr0');
    return started;
  }

  vmcl(...args: string[]): Promise<string> {
    return this.lab.exec(linux, ['vmcl', ...args]);
  }

  /** For commands that may fail. */
  attempt(...args: string[]): Promise<CommandResult> {
    return this.lab.run(linux, ['vmcl', ...args]);
  }

  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.vmcl(...args, '--json')) as T;
  }

  /** Makes a call of the console. */
  async call(method: HostCallName, params: object): Promise<void> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const stdin = `Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
    // The end of its input would cancel the call.
    const script = `out=$(mktemp); { cat; until grep -q '"id":1' $out; do sleep 0.2; done; } | vmcl serve >$out; cat $out`;
    const answer = await this.lab.exec(linux, ['sh', '-c', script], { stdin });
    if (answer.includes('"error":')) throw new Error(answer);
  }

  /** Protects all hosts, and waits until the keeper has seen this VM run. */
  async protect(vm: string): Promise<void> {
    const { hosts } = (await this.status()).settings;
    await this.vmcl('vmware', 'protect', ...hosts.map(({ name }) => name));
    const uuid = await this.sees(vm);
    const isNoted = async (): Promise<boolean> =>
      (await this.lab.run(linux, ['grep', '-q', uuid, '/var/lib/minime/vmware/_failover.json'])).exitCode ===
      0;
    await waitUntil(`${vm} is in the run record`, isNoted);
  }

  /** Allows for the time until a host is suspected, and its locks lapse. */
  async runsOn(host: EsxiHost, vm: string): Promise<void> {
    const runs = async (): Promise<boolean> =>
      (await host.vms()).some(({ name, on, question }) => name === vm && on && question === undefined);
    await waitUntil(`${vm} runs on ${host.name}`, runs, { timerS: 60 });
  }

  status(): Promise<VmwareSection> {
    return this.json('vmware', 'status');
  }

  /** `timerS`: for which the product does nothing by design. */
  async until(what: string, holds: (status: VmwareSection) => boolean, timerS = 0): Promise<VmwareSection> {
    let status = await this.status();
    const look = async (): Promise<boolean> => {
      status = await this.status();
      return holds(status);
    };
    const summary = (): string =>
      JSON.stringify([
        status.moves,
        status.keeper?.progress,
        status.problems,
        status.settings.hosts.map(({ probe }) => probe),
      ]);
    await waitUntil(what, look, {
      timerS,
      state: async () => summary(),
      explain: summary,
      pause: () => new Promise((resolve) => setTimeout(resolve, 1000)),
    });
    return status;
  }

  async add({ name, address, hostKey }: EsxiHost): Promise<void> {
    this.site.host(name).authorize(await this.vmcl('vmware', 'key'));
    await this.vmcl('vmware', 'add', name, address, '--host-key', hostKey.split(' ').slice(0, 2).join(' '));
  }

  /** Waits until all hosts have a report, with a second host if there is one. */
  async probes(): Promise<ProbeReport[]> {
    const isWhole = ({ steps }: ProbeReport): boolean =>
      this.site.hosts.length === 1 ||
      steps.some(({ result }) => result === 'failed') ||
      steps.every(({ result }) => result === 'passed');
    const { settings } = await this.until(
      'all hosts are probed',
      ({ settings: { hosts } }) =>
        hosts.every(({ probe, probeWanted }) => probe !== undefined && !probeWanted && isWhole(probe)),
      60,
    );
    return settings.hosts.flatMap(({ probe }) => probe ?? []);
  }

  /** Resolves with its UUID. */
  async sees(vm: string, host?: string): Promise<string> {
    const find = ({ keeper }: VmwareSection) =>
      keeper?.hosts
        .flatMap(({ name, state }) => (name === (host ?? name) ? (state?.vms ?? []) : []))
        .find(({ name }) => name === vm);
    return (
      find(await this.until(`the keeper sees ${vm}`, (status) => find(status) !== undefined))?.uuid ?? ''
    );
  }

  backUp(vm: string, ...more: string[]): Promise<Backup> {
    return this.json('backup', 'run', vm, '-r', repository, '--limit', '0', ...more);
  }

  /** Rejects if it fails instead. */
  async move(vm: string, phase: KvmMove['phase'], timerS = 0): Promise<KvmMove> {
    const find = ({ moves }: VmwareSection): KvmMove | undefined => moves.find(({ name }) => name === vm);
    const hasEnded = (move?: KvmMove): boolean =>
      move?.phase === phase || move?.phase === 'failed' || move?.stuck !== undefined;
    const move = find(
      await this.until(`the move of ${vm} is ${phase}`, (status) => hasEnded(find(status)), timerS),
    );
    if (move?.phase !== phase) throw new Error(`The move is not ${phase}: ${JSON.stringify(move)}`);
    return move;
  }

  prepare(...vms: string[]): Promise<string> {
    return this.vmcl('vmware', 'move', 'prepare', ...vms, '--through', 'Backups', '--into', sharedMountPoint);
  }

  async runsOnKvm(vm: string): Promise<boolean> {
    return (await this.lab.exec(linux, ['virsh', 'list', '--name'])).split('\n').includes(vm);
  }

  /** Switches a VM that is ready. Resolves with the seconds for which it ran nowhere. Rejects if it ever runs twice. */
  async switchOver(host: EsxiHost, vm: string): Promise<number> {
    const runsThere = async (): Promise<boolean> =>
      (await host.vms()).some(({ name, on }) => name === vm && on);
    await this.vmcl('vmware', 'move', 'switch', vm);
    let offAt: number | undefined;
    await waitUntil(`${vm} runs on KVM`, async () => {
      // In this order, since it moves from the second to the first.
      const [here, there] = [await this.runsOnKvm(vm), await runsThere()];
      if (here && there) throw new Error(`${vm} runs on ${host.name} and on KVM.`);
      if (!there) offAt ??= performance.now();
      return here;
    });
    const seconds = (performance.now() - (offAt ?? 0)) / 1000;
    await this.move(vm, 'moved');
    return seconds;
  }

  /** Waits until no snapshot, clone or other folder of Minime is left. */
  async tidy(timerS = 0): Promise<void> {
    let left: string[] = [];
    const look = async (): Promise<boolean> => {
      left = [];
      for (const host of this.site.hosts) {
        const { snapshots, unconsolidated, folders } = await host.leftovers();
        left.push(
          ...unconsolidated,
          ...[...snapshots, ...folders].filter((name) => name.includes('minime-')),
        );
      }
      return left.length === 0;
    };
    await waitUntil('nothing is left on the ESXi hosts', look, { timerS, explain: () => left.join(', ') });
  }
}
