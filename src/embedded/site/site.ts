import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { z } from 'zod';
import type { EmbeddedAction } from '../../contract/console-api/embedded.ts';
import type { EmbeddedReport, EmbeddedServer } from '../../contract/console-api/embeddedProtocol.ts';
import { MinimeError } from '../../contract/errors.ts';
import { hostKeyOf } from '../ssh/keys.ts';
import { Processes } from '../ssh/processes.ts';
import { SshHost } from '../ssh/sshHost.ts';
import { RealClock } from '../time/realClock.ts';
import { labTiming } from '../timing.ts';
import type { Boot, Guest } from '../world/boot.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import { act } from './act.ts';
import { type SiteDesign, siteDesignSchema } from './design.ts';
import { faultsOf } from './faults.ts';
import { Rig } from './rig.ts';
import { SavedFile } from './savedFile.ts';

export interface SiteOptions {
  folder: string;
  version: string;
  /** In the format of authorized_keys. */
  authorizedKey: string;
  /** Called if the folder contains no site yet. */
  design: () => SiteDesign;
  onReport: (report: EmbeddedReport) => void;
  onServer: (server: EmbeddedServer) => void;
  log: (level: 'info' | 'warn' | 'error', fields: object, message: string) => void;
}

/** Changes come in bursts, so they are checked no more often than this. */
const lookEveryMs = 100;
/**
 * Minimum time between reports. Each report is complete, so with very many VMs they are sent less often, even
 * during a series of actions.
 */
const reportEveryMs = (vms: number): number => Math.max(lookEveryMs, vms);
const saveEveryMs = 1_000;
const longestRestMs = 10_000;

/** All embedded clusters in one folder, with an SSH server on the loopback interface for each host. */
export class Site {
  readonly #options: SiteOptions;
  readonly #design: SiteDesign;
  readonly #authorizedKey: ssh2.ParsedKey;
  readonly #rigs: Rig[];
  readonly #ports: Ports;
  readonly #portsFile: SavedFile<Ports>;
  readonly #clock: RealClock;
  #changed = false;
  #reported = '';
  #noSaveBefore = 0;
  #notBefore = 0;
  #timers: NodeJS.Timeout[] = [];

  private constructor(
    options: SiteOptions,
    design: SiteDesign,
    { file, ports }: { file: SavedFile<Ports>; ports: Ports },
  ) {
    this.#options = options;
    this.#design = design;
    this.#ports = ports;
    this.#portsFile = file;
    this.#authorizedKey = parsedKey(options.authorizedKey);
    this.#clock = new RealClock(design.speed, Math.max(Date.now(), ports.clock + 1));
    this.#rigs = design.clusters.map(
      (cluster) =>
        new Rig({
          design: cluster,
          folder: join(options.folder, 'clusters', cluster.description.name),
          clock: this.#clock,
          timing: labTiming,
          version: options.version,
          log: (fields, message) => this.#log(fields, message),
          onBooted: (boot) => void this.#serve(boot),
          onChange: () => {
            this.#changed = true;
          },
        }),
    );
  }

  static async open(given: SiteOptions): Promise<Site> {
    await mkdir(join(given.folder, 'keys'), { recursive: true, mode: 0o700 });
    // Host code resolves links, and its paths are then compared with this one.
    const options = { ...given, folder: realpathSync(given.folder) };
    const designFile = new SavedFile(join(options.folder, 'site.json'), siteDesignSchema);
    let design = await designFile.read();
    if (design === undefined) {
      design = options.design();
      await designFile.write(design);
    }
    const file = new SavedFile(join(options.folder, 'ports.json'), portsSchema);
    return new Site(options, design, { file, ports: (await file.read()) ?? { clock: 0, hosts: {} } });
  }

  async start(): Promise<EmbeddedReport> {
    await Promise.all(this.#rigs.map((rig) => rig.start()));
    this.#timers = [
      setInterval(() => this.#report(), lookEveryMs),
      setInterval(() => void this.#save(), saveEveryMs),
    ];
    return this.report();
  }

  report(): EmbeddedReport {
    return reportOf(this.#design, this.#rigs);
  }

  async act(action: EmbeddedAction): Promise<void> {
    await act(this.#rigs, action);
    for (const { cluster } of this.#rigs) cluster.tell('', `> ${JSON.stringify(action)}`);
    this.#changed = true;
    this.#report();
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    await Promise.all(this.#rigs.map((rig) => rig.stop()));
    await this.#savePorts();
    this.#clock.stop();
  }

  #report(): void {
    if (!this.#changed || performance.now() < this.#notBefore) return;
    this.#changed = false;
    const report = this.report();
    this.#notBefore = performance.now() + reportEveryMs(report.vms.length);
    const text = JSON.stringify(report);
    if (text === this.#reported) return;
    this.#reported = text;
    this.#options.onReport(report);
  }

  /** A large site takes longer to save than `saveEveryMs`. Saves that piled up would starve its hosts. */
  async #save(): Promise<void> {
    const began = performance.now();
    if (began < this.#noSaveBefore) return;
    this.#noSaveBefore = Number.POSITIVE_INFINITY;
    try {
      for (const rig of this.#rigs) {
        const before = rig.tampering.vms.length;
        await rig.tampering.look();
        if (rig.tampering.vms.length !== before) this.#changed = true;
        await rig.save();
      }
    } catch (error) {
      this.#log({ level: 'error', error }, 'the embedded cluster cannot be written down');
    }
    this.#noSaveBefore = performance.now() + Math.min(longestRestMs, 4 * (performance.now() - began));
  }

  async #savePorts(): Promise<void> {
    await this.#portsFile.write({ ...this.#ports, clock: this.#clock.now() });
  }

  /** Starts the SSH server of a host that has booted. */
  async #serve(boot: Boot): Promise<void> {
    const { folder, onServer } = this.#options;
    const rig = this.#rigs.find(({ cluster }) => cluster.hosts.has(boot.host));
    if (rig === undefined) return;
    try {
      const key = await hostKeyOf(join(folder, 'keys'), boot.host);
      if (boot.life.over) return;
      const server = new SshHost({
        hostKey: key.private,
        authorizedKey: this.#authorizedKey,
        boot,
        processes: new Processes(rig.cluster, boot),
        onFailure: (error) => this.#log({ level: 'error', host: boot.host, error }, 'its SSH server fails'),
      });
      const port = await server.listen(this.#ports.hosts[boot.host]);
      if (this.#ports.hosts[boot.host] !== port) {
        this.#ports.hosts[boot.host] = port;
        await this.#savePorts();
      }
      if (!boot.life.over) onServer({ name: boot.host, port, hostKey: key.public });
    } catch (error) {
      this.#log({ level: 'error', host: boot.host, error }, 'its SSH server does not start');
    }
  }

  #log(fields: object, message: string): void {
    const { level = 'info' } = fields as { level?: 'info' | 'warn' | 'error' };
    this.#options.log(level, fields, message);
  }
}

function parsedKey(text: string): ssh2.ParsedKey {
  const parsed = ssh2.utils.parseKey(text);
  if (!(parsed instanceof Error)) return parsed;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'The key of the console is no key.',
    cause: parsed.message,
  });
}

/** What the next start of a site needs from the last one. */
const portsSchema = z.object({
  /** Last known time of the site, in Unix milliseconds, since its clock must never go back. */
  clock: z.number(),
  /** Ports by host, so that an address stays the same unless another program has taken the port. */
  hosts: z.record(z.string(), z.number().int()),
});
type Ports = z.infer<typeof portsSchema>;

/** The current state, as reported to the console. */
function reportOf({ speed }: SiteDesign, rigs: readonly Rig[]): EmbeddedReport {
  const esxiHosts = rigs.flatMap(({ cluster }) =>
    [...cluster.esxi.hosts.values()].map(({ name, power, vms }) => ({
      name,
      clusterId: cluster.id,
      power,
      running: [...vms.values()].flatMap((vm) => (vm.run?.phase === 'running' ? vm.name : [])),
    })),
  );
  return {
    speed,
    bare: rigs.some(({ cluster }) => cluster.bare !== undefined),
    ready: rigs.every(({ begun }) => begun),
    clusters: rigs.map(({ cluster: { id, options } }) => ({ id, name: options.description.name })),
    hosts: rigs.flatMap(({ cluster }) => {
      const clusterId = cluster.id;
      return [...cluster.hosts.values()].map((host) => ({
        name: host.name,
        clusterId,
        power: powerOf(host),
      }));
    }),
    vms: rigs.flatMap(({ cluster }) => {
      const clusterId = cluster.id;
      return cluster.guests.vms().map((guest) => ({
        uuid: guest.uuid,
        name: guest.name,
        clusterId,
        memory: guest.holder?.memory ?? memoryOf(guest, cluster.hosts.values()),
        ...whereabouts(guest),
      }));
    }),
    ...(esxiHosts.length === 0 ? {} : { esxiHosts }),
    faults: rigs.flatMap(({ cluster, tampering }) => faultsOf(cluster, tampering.vms)),
  };
}

function powerOf({ boot }: EmbeddedHost): 'on' | 'booting' | 'off' {
  if (boot === undefined) return 'off';
  return boot.booted || boot.life.over ? 'on' : 'booting';
}

function whereabouts({ holder }: Guest): Pick<EmbeddedReport['vms'][number], 'host' | 'state'> {
  return holder === undefined
    ? { host: null, state: 'off' }
    : { host: holder.boot.host, state: holder.state };
}

function memoryOf({ uuid }: Guest, hosts: Iterable<EmbeddedHost>): number {
  for (const { domains } of hosts) {
    const domain = domains.get(uuid);
    if (domain !== undefined) return domain.spec.memory;
  }
  return 0;
}
