import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import { kvmTargetOf } from './fromReplica.ts';
import { placeOnKvm, surveyLinux } from './kvmRoom.ts';
import type { Observation } from './observation.ts';
import type { FailoverState } from './state.ts';
import { lastPoints } from './toKvm.ts';

/** What the VMs that may fail over to KVM would find there. Read now and then, in the background. */
export class KvmOutlook {
  /** See `KeeperView`. */
  points: Record<string, number> | undefined;
  /** By UUID: why no Linux host would take it if its ESXi host failed. */
  noRoom: ReadonlyMap<string, string> = new Map();
  /** See `Observation`. */
  running: ReadonlyMap<string, string> = new Map();
  readonly #host: Host;
  #read = { at: Number.NEGATIVE_INFINITY, choices: '', vms: '' };

  constructor(host: Host) {
    this.#host = host;
  }

  reconcile(failover: FailoverState, observation: Observation): void {
    const host = this.#host;
    const { toKvm = {} } = observation.settings;
    const groups = failover.hosts.map(({ wanted }) =>
      wanted.filter((vm) => kvmTargetOf(observation, vm) !== undefined),
    );
    const vms = groups
      .flat()
      .map(({ uuid, memory }) => `${uuid} ${memory}`)
      .join();
    const last = this.#read;
    const read = { at: host.clock.elapsed(), choices: JSON.stringify(toKvm), vms };
    const isAwaited = failover.down.some(
      (vm) => vm.phase === 'to-kvm' || isOutdatedOnVmware(observation.copies, vm),
    );
    if (read.choices !== last.choices) this.points = undefined;
    else if (read.vms === last.vms && read.at - last.at < (isAwaited ? 20_000 : 2 * minuteMs)) return;
    this.#read = read;
    const timesIn = async (repository: string): Promise<[string, number][]> =>
      [...(await lastPoints(host, repository, Object.keys(toKvm)))].flatMap(([uuid, { at }]) =>
        toKvm[uuid]?.repository === repository ? [[uuid, at]] : [],
      );
    Promise.all([...new Set(Object.values(toKvm).map(({ repository }) => repository))].map(timesIn)).then(
      (times) => this.#read.choices === read.choices && (this.points = Object.fromEntries(times.flat())),
      (error: unknown) =>
        host.log.warn({ error }, 'cannot read the restore points of VMs that may fail over to KVM'),
    );
    if (vms === '' && !isAwaited) return;
    surveyLinux(host)
      .then((linux) => {
        if (this.#read !== read) return;
        this.running = new Map(
          linux.flatMap(({ name, survey }) => survey?.running.map(({ uuid }) => [uuid, name] as const) ?? []),
        );
        const places = groups.flatMap((group) =>
          group.length === 0 ? [] : [...placeOnKvm(linux, observation, group)],
        );
        this.noRoom = new Map(
          places.flatMap(([uuid, place]) => ('whyNot' in place ? [[uuid, place.whyNot]] : [])),
        );
      })
      .catch((error: unknown) => host.log.warn({ error }, 'cannot ask the Linux hosts for their room'));
  }
}
