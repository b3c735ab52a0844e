import { isDeepStrictEqual } from 'node:util';
import type { RepositorySettings } from '../../../contract/backups/backup.ts';
import type { RepositorySurvey } from '../../../contract/backups/backupWork.ts';
import type { KnownPoints } from '../../../contract/backups/knownPoints.ts';
import { parsePlace } from '../../../contract/backups/repositoryPlace.ts';
import type { Finding } from '../../../contract/finding.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { fetchKnownPoints, shareKnownPoints } from '../../store/known-points/exchange.ts';
import { pointsWith, withFate, withFound } from '../../store/known-points/record.ts';
import {
  changeKnownPoints,
  knownVms,
  mergeKnownPoints,
  readKnownPlaces,
  readKnownPoints,
  saveKnownPlace,
} from '../../store/known-points/recordFiles.ts';
import { mountOf } from '../../util/proc.ts';
import { unmarkedId } from '../targets/repository/folder/place.ts';
import { type Loss, pointsLost, tellLost } from './lossNews.ts';

/**
 * A point is lost if two looks miss it that are this far apart: NFS may list a folder as it was a minute ago.
 */
const confirmMs = minuteMs;
/**
 * The wait if a host that may have deleted the point does not answer, or if the storage may only be
 * unmounted.
 */
const doubtMs = hourMs;
const fetchEveryMs = 6 * hourMs;

type Place = Pick<RepositorySettings, 'name' | 'folder'>;
type FoundVm = RepositorySurvey['vms'][number];

/** What this agent knows of the repository at one place. Times are by `clock.elapsed`. */
interface Watch {
  id: string;
  fetchedAt?: number;
  /** By `UUID/POINT`: when it was first missed. */
  missed: Map<string, number>;
  /** VMs that had no point left then. */
  emptied: Set<string>;
  lookAgainAt?: number | undefined;
  /** The records with losses that have been reported. */
  lost: KnownPoints[];
}

/** Compares each look at a repository with the cluster's record of points, and reports what is missing. */
export class LostPoints {
  readonly #host: Host;
  /** By folder. */
  readonly #watches = new Map<string, Watch>();
  /** Two looks at once would both report a loss. */
  readonly #inTurn = oneAtATime();

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * `since`: when the look began. `earlier`: by UUID, the last point of each VM that has lost all, according
   * to what an earlier release remembered. Never rejects.
   */
  async found(
    place: Place,
    survey: RepositorySurvey,
    since: number,
    earlier: readonly KnownPoints[],
  ): Promise<void> {
    if (parsePlace(place.folder).kind === 'vault') return;
    await this.#guarded(async () => {
      const host = this.#host;
      const before = (await readKnownPlaces(host))[place.folder];
      const id = survey.id === unmarkedId ? before?.id : survey.id;
      if (id === undefined) return;
      const watch = this.#watchOf(place, id);
      const formerIds = [...new Set([before?.formerIds ?? [], before?.id ?? []].flat())];
      if (before === undefined) {
        for (const vm of earlier) watch.emptied.add(vm.uuid);
        await mergeKnownPoints(host, id, earlier);
      } else if (!formerIds.includes(id)) {
        // It was made anew, or has only got a new marker. Either way, the points of the last one are expected
        // here.
        for (const uuid of await knownVms(host, before.id))
          await mergeKnownPoints(host, id, [await readKnownPoints(host, before.id, uuid)]);
      }
      const others = formerIds.filter((each) => each !== id);
      const mount = await this.#mountOf(place);
      // A link on the system disk does not show whether its target is mounted.
      const isLinked = mount?.folder === '/' && mount.source !== survey.source;
      const now = {
        id,
        ...(mount !== undefined && !isLinked && { source: mount.source }),
        ...(others.length > 0 && { formerIds: others }),
      };
      if (!isDeepStrictEqual(now, before)) await saveKnownPlace(host, place.folder, now);
      await this.#compare(place, watch, survey.vms, { since, isDoubtful: false });
    });
  }

  /** For a look that has found no repository. Never rejects. */
  async foundNone(place: Place, since: number): Promise<void> {
    await this.#guarded(async () => {
      const before = (await readKnownPlaces(this.#host))[place.folder];
      if (before === undefined) return;
      const isDoubtful = before.source === undefined;
      // It is not mounted, which has a warning of its own.
      if (!isDoubtful && (await this.#mountOf(place))?.source !== before.source) return;
      await this.#compare(place, this.#watchOf(place, before.id), [], { since, isDoubtful });
    });
  }

  /** True, once, when it is time to look whether points are still missing. */
  wantsLook({ folder }: Place): boolean {
    const watch = this.#watches.get(folder);
    if (watch?.lookAgainAt === undefined || this.#host.clock.elapsed() < watch.lookAgainAt) return false;
    watch.lookAgainAt = undefined;
    return true;
  }

  problems(places: readonly Place[]): Finding[] {
    return places.flatMap(({ name, folder }) => {
      const losses = (this.#watches.get(folder)?.lost ?? []).map((vm) => lossOf(vm, pointsWith(vm, 'lost')));
      return losses.length === 0 ? [] : pointsLost(name, losses);
    });
  }

  async #compare(
    place: Place,
    watch: Watch,
    vms: readonly FoundVm[],
    { since, isDoubtful }: { since: number; isDoubtful: boolean },
  ): Promise<void> {
    const { clock } = this.#host;
    const waitMs = isDoubtful ? doubtMs : await this.#waitMs();
    const namesOf = (uuid: string): readonly string[] => vms.find((vm) => vm.uuid === uuid)?.pointNames ?? [];
    const missingOf = (vm: KnownPoints, forMs?: number): string[] => {
      const names = new Set(namesOf(vm.uuid));
      const isOld = (name: string): boolean =>
        forMs === undefined || since - (watch.missed.get(`${vm.uuid}/${name}`) ?? since) >= forMs;
      return pointsWith(vm, undefined).filter((name) => !names.has(name) && isOld(name));
    };
    let records = await this.#enter(watch.id, vms);
    const isStale = watch.fetchedAt === undefined || since - watch.fetchedAt > fetchEveryMs;
    if (isStale || records.some((vm) => missingOf(vm, waitMs).length > 0)) {
      const { isComplete, silent, hasOlderHost } = await fetchKnownPoints(this.#host, watch.id);
      if (isComplete) watch.fetchedAt = since;
      const losses: Loss[] = [];
      for (const vm of await this.#enter(watch.id, vms)) {
        const missing = missingOf(vm, isComplete ? waitMs : doubtMs);
        if (missing.length === 0) continue;
        // An older host may have applied a retention, which never deletes the newest point.
        const mayBeDeleted = hasOlderHost && (namesOf(vm.uuid).at(-1) ?? '') > (missing.at(-1) ?? '');
        const fate = mayBeDeleted && !watch.emptied.has(vm.uuid) ? 'deleted' : 'lost';
        if (fate === 'lost') losses.push({ ...lossOf(vm, missing), isAll: watch.emptied.has(vm.uuid) });
        const at = Math.floor(clock.now());
        await shareKnownPoints(this.#host, watch.id, vm.uuid, (record) =>
          withFate(record, missing, fate, at),
        );
        // If the disk is full, the record has not changed. The loss is then reported again after a day.
        for (const name of missing) watch.missed.set(`${vm.uuid}/${name}`, since + 24 * hourMs);
      }
      await tellLost(this.#host, place.name, losses, silent);
      records = await this.#enter(watch.id, vms);
    }
    const missed = records.flatMap((vm) => missingOf(vm).map((name) => `${vm.uuid}/${name}`));
    if (missed.some((key) => !watch.missed.has(key))) watch.lookAgainAt = clock.elapsed() + waitMs;
    watch.missed = new Map(missed.map((key) => [key, watch.missed.get(key) ?? clock.elapsed()]));
    const isEmptied = (vm: KnownPoints): boolean =>
      missingOf(vm).length > 0 && (watch.emptied.has(vm.uuid) || namesOf(vm.uuid).length === 0);
    watch.emptied = new Set(records.filter(isEmptied).map(({ uuid }) => uuid));
    watch.lost = records.filter((vm) => pointsWith(vm, 'lost').length > 0);
  }

  /** Enters the points that were found, and resolves with all records of the repository. */
  async #enter(id: string, vms: readonly FoundVm[]): Promise<KnownPoints[]> {
    // Another cluster may share the repository, and delete its own points at any time.
    const own = vms.flatMap(({ uuid, last }) => (last === undefined ? [] : uuid));
    const records: KnownPoints[] = [];
    for (const uuid of new Set([...(await knownVms(this.#host, id)), ...own])) {
      const { name, last, pointNames = [] } = vms.find((vm) => vm.uuid === uuid) ?? {};
      const enter = (record: KnownPoints): KnownPoints => withFound(record, last && name, pointNames);
      records.push(await changeKnownPoints(this.#host, id, uuid, enter));
    }
    return records;
  }

  /** What is mounted at a folder of this host. Does not touch the folder, whose storage may hang. */
  async #mountOf({ folder }: Place): Promise<ReturnType<typeof mountOf>> {
    if (parsePlace(folder).kind !== 'folder') return undefined;
    return mountOf(folder, await this.#host.machine.mounts());
  }

  /** Hosts wait for different times, so that the later ones hear that the first has reported the loss. */
  async #waitMs(): Promise<number> {
    const { hosts = [] } = (await clusterHosts(this.#host)) ?? {};
    return confirmMs * (1 + (Math.max(0, hosts.indexOf(await nodeNameOf(this.#host))) % 5));
  }

  #watchOf({ folder }: Place, id: string): Watch {
    const before = this.#watches.get(folder);
    const watch =
      before?.id === id ? before : { id, missed: new Map(), emptied: new Set<string>(), lost: [] };
    this.#watches.set(folder, watch);
    return watch;
  }

  async #guarded(work: () => Promise<void>): Promise<void> {
    await this.#inTurn(work).catch((error: unknown) =>
      this.#host.log.error({ error }, 'cannot compare a repository with the record of its restore points'),
    );
  }
}

const lossOf = ({ uuid, name }: KnownPoints, points: string[]): Loss => ({ vm: name || uuid, points });
