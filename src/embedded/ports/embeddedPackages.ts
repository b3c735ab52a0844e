import type { PackageFault } from '../../contract/console-api/embedded.ts';
import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';
import type { Installation, Packages, PendingUpdates } from '../../host/ports/packages.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { sleepOn } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';
import { type HostPackages, kernelPackage, updatesOf } from '../world/hostPackages.ts';

const fetchMs = 1000;

/** The unit of an installation outlives the program that has begun it, but not the boot. */
const units = new WeakMap<Boot, Map<string, Installation>>();

const errors = {
  'mirror-fails': (host: string): ErrorInfo => ({
    kind: 'tool-failed',
    message: `apt-get could not fetch the package lists on ${host}.`,
    cause: 'Failed to fetch http://mirror.invalid/debian/dists/bookworm/InRelease  503  Service Unavailable.',
    remedy: `Check that ${host} reaches its mirrors, or remove the source that is gone.`,
  }),
  'lock-held': (host: string): ErrorInfo => ({
    kind: 'busy',
    message: `apt-get could not get its lock on ${host}.`,
    cause: 'Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 4711 (aptitude).',
    remedy: `Let the other package manager on ${host} finish. Do not delete its lock.`,
  }),
  question: (host: string): ErrorInfo => ({
    kind: 'conflict',
    message: `apt-get could not install the updates on ${host}.`,
    cause: 'end of file on stdin at conffile prompt.',
    remedy: `It has a question that only an admin can answer. Run "apt-get dist-upgrade" on ${host}.`,
  }),
  'boot-full': (host: string): ErrorInfo => ({
    kind: 'storage',
    message: `/boot on ${host} has no room for the new kernel.`,
    remedy: `Remove kernels that you no longer need from ${host}.`,
  }),
};

/** The package manager of an embedded host. It behaves like apt, whose scripts restart what they update. */
export class EmbeddedPackages implements Packages {
  readonly #cluster: ClusterParts;
  readonly #boot: Boot;
  readonly #units: Map<string, Installation>;

  constructor(cluster: ClusterParts, boot: Boot) {
    this.#cluster = cluster;
    this.#boot = boot;
    this.#units = units.get(boot) ?? new Map<string, Installation>();
    units.set(boot, this.#units);
  }

  async refresh(): Promise<void> {
    await this.#take(fetchMs);
    if (this.#isInstalling || this.#has('lock-held')) throw new MinimeError(this.#error('lock-held'));
    if (this.#has('mirror-fails')) throw new MinimeError(this.#error('mirror-fails'));
    this.#state.listed = { ...this.#state.onMirror };
  }

  async pending(): Promise<PendingUpdates> {
    const { isUnfinished, rebootDueIn } = this.#state;
    const updates = updatesOf(this.#state);
    const lacksRoom = this.#has('boot-full') && updates.some(({ name }) => name === kernelPackage);
    const obstacles = lacksRoom ? [this.#error('boot-full')] : [];
    return { updates, isUnfinished, needsReboot: rebootDueIn === this.#boot.id, obstacles };
  }

  async install(id: string): Promise<void> {
    if (this.#isInstalling || this.#units.has(id)) return;
    this.#units.set(id, { state: 'running' });
    this.#tell('begins to install its updates');
    void this.#install().then((error) => {
      this.#units.set(id, error === undefined ? { state: 'done' } : { state: 'failed', error });
      this.#tell(error === undefined ? 'has installed its updates' : 'fails to install its updates');
    });
  }

  /** As with the one unit of a real host, an installation that runs hides all others. */
  async installation(id: string): Promise<Installation> {
    return this.#isInstalling ? { state: 'running' } : (this.#units.get(id) ?? { state: 'none' });
  }

  async reboot(): Promise<void> {
    const { host } = this.#boot;
    if (this.#has('no-reboot')) this.#tell('accepts the reboot, and runs on');
    else void (this.#has('never-returns') ? this.#cluster.shutDown(host) : this.#cluster.reboot(host));
  }

  /** Resolves with the error if it fails, and never if the host dies meanwhile. */
  async #install(): Promise<ErrorInfo | undefined> {
    const { installMs } = this.#cluster.options.timing;
    await this.#take(fetchMs);
    for (const fault of ['lock-held', 'mirror-fails'] as const)
      if (this.#has(fault)) return this.#error(fault);
    const { listed } = this.#state;
    const names = updatesOf(this.#state).map(({ name }) => name);
    // dpkg unpacks all packages first. From then on they count as installed, but not as configured.
    Object.assign(this.#state, { installed: { ...listed }, isUnfinished: true });
    if (names.includes(kernelPackage)) this.#state.rebootDueIn = this.#boot.id;
    await this.#take(installMs / 2);
    if (this.#has('question')) return this.#error('question');
    if (this.#has('boot-full') && this.#state.rebootDueIn === this.#boot.id) return this.#error('boot-full');
    if (names.includes('libvirt-daemon')) this.#restartLibvirt();
    if (names.includes('corosync')) await this.#restartEngine();
    await this.#take(installMs / 2);
    this.#state.isUnfinished = false;
    return undefined;
  }

  #restartLibvirt(): void {
    for (const kind of ['lost', 'found'] as const)
      for (const listener of [...this.#boot.hypervisorListeners]) listener({ kind });
  }

  async #restartEngine(): Promise<void> {
    const [cluster, boot] = [this.#cluster, this.#boot];
    // A real single host has no Corosync.
    if (!boot.engineUp || cluster.options.description.alone === true) return;
    await boot.life.receive(cluster.stopEngine(boot, 'all'));
    await this.#take(fetchMs);
    cluster.startEngine(boot, 'all');
  }

  get #state(): HostPackages {
    return this.#cluster.host(this.#boot.host).packages;
  }

  get #isInstalling(): boolean {
    return [...this.#units.values()].some(({ state }) => state === 'running');
  }

  #has(fault: PackageFault): boolean {
    return this.#state.faults.includes(fault);
  }

  #error(fault: keyof typeof errors): ErrorInfo {
    return { ...errors[fault](this.#boot.host), host: this.#boot.host };
  }

  #take(ms: number): Promise<void> {
    return this.#boot.life.receive(sleepOn(this.#cluster.options.clock, ms));
  }

  #tell(text: string): void {
    this.#cluster.tell(this.#boot.host, text);
  }
}
