import { MinimeError } from '../../contract/errors.ts';
import { obstacleOf } from '../../host/adapters/linux/libvirt/trial/obstacleOf.ts';
import type {
  TrialOptions,
  TrialOrigin,
  TrialResult,
  VmContent,
  VmTrials,
} from '../../host/ports/hypervisor.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import { type Domain, domainOf, embeddedPlatform } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import { qemuPackage, qemuProblem } from '../world/hostPackages.ts';

export interface EmbeddedTrialsOptions {
  clock: WorldClock;
  timing: Timing;
  host: EmbeddedHost;
}

/** The error that libvirt would report if the bridge is missing. Undefined if the VM does not need it. */
export function bridgeProblem({ hasBridge }: EmbeddedHost, { spec }: Domain): string | undefined {
  const { bridge } = embeddedPlatform;
  const isNeeded = spec.nics.some((nic) => nic.kind === 'bridge' && nic.bridge === bridge);
  return hasBridge || !isNeeded ? undefined : `Cannot get interface MTU on '${bridge}': No such device`;
}

/** Why this VM cannot start here, determined without starting it. Undefined if it can. */
function startProblem(host: EmbeddedHost, domain: Domain): string | undefined {
  if (!host.hypervisorAnswers) {
    throw new MinimeError({
      kind: 'unreachable',
      message: `The hypervisor of ${host.name} does not answer.`,
    });
  }
  if ([...host.domains.values()].some(({ name, uuid }) => name === domain.name && uuid !== domain.uuid))
    return `another VM is called ${domain.name} there`;
  const isBroken = host.startFaults.get(domain.name)?.kind === 'fails';
  return (
    qemuProblem(host.packages) ??
    bridgeProblem(host, domain) ??
    (isBroken ? `${domain.name} cannot be started here.` : undefined)
  );
}

/**
 * Trials on an embedded host. They take as long as real ones, and find the problems that a start there would
 * have.
 */
export class EmbeddedTrials implements VmTrials {
  readonly #options: EmbeddedTrialsOptions;

  constructor(options: EmbeddedTrialsOptions) {
    this.#options = options;
  }

  /** Embedded hosts have no devices that VMs could have for themselves. */
  async freeDevices(): Promise<ReadonlyMap<string, number>> {
    return new Map();
  }

  async run(content: VmContent, _origin: TrialOrigin, { signal }: TrialOptions = {}): Promise<TrialResult> {
    const { clock, timing, host } = this.#options;
    const domain = domainOf(content);
    const problem = startProblem(host, domain);
    const takes = problem === undefined ? timing.vmTrialMs : timing.vmStartFailureMs;
    await sleepOn(clock, takes, signal).catch(() => {
      throw new MinimeError({ kind: 'cancelled', message: 'The trial was ended for something more urgent.' });
    });
    return { obstacles: problem === undefined ? [] : [obstacleOf(problem)], leftOut: [] };
  }

  async surroundings(): Promise<string> {
    return `${this.#options.host.packages.installed[qemuPackage] ?? ''}`;
  }

  /** Trials leave nothing behind. */
  async clear(): Promise<void> {}
}
