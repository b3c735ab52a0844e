import { type Finding, inSentences } from '../../contract/finding.ts';
import { type ReplicaSettings } from '../../contract/vm/replicas.ts';
import { minuteMs } from '../../util/units.ts';
import { count } from '../../util/words.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { activityWriter } from '../cluster/run-files/activity.ts';
import { StatusFile } from '../cluster/run-files/statusFile.ts';
import { configOf, type Host, nodeNameOf } from '../host.ts';
import { noteOrigins } from '../replicas/origins.ts';
import { replicasFolder } from '../replicas/records.ts';
import { fetchReplicaSettings, replicaSettings } from '../replicas/settings.ts';
import {
  readSending,
  replicaTrouble,
  replicaTroublesName,
  replicatedOnEsxi,
  untidyFile,
} from '../replicas/status.ts';
import { kvmCopyId, standingOf } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { namesIn } from '../util/filesIfThere.ts';
import { hasLocalDisks } from '../util/sharedPaths.ts';
import { ReplicaAlarms } from './replicaAlarms.ts';
import { RetryLoop } from './retryLoop.ts';
import { goneFromEsxi, goneWithHost, type Judged, needless, unused } from './unusedReplicas.ts';

/** A peer that reboots is no reason for a mail. No trouble goes untold for longer than the VM's loss limit. */
const patienceMs = {
  'vm-replica-old': 0,
  'vm-replica-missing': 2 * minuteMs,
  'vm-replica-copying': Number.POSITIVE_INFINITY,
};

/** Keeps the sender of this host running while there are replicas, and reports those that would not start. */
export class ReplicaWatch {
  readonly #host: Host;
  readonly #sender: RetryLoop;
  readonly #alarms: ReplicaAlarms;
  readonly #onSettings: () => void;
  readonly #troubles: StatusFile<unknown>;
  readonly #show: ReturnType<typeof activityWriter>;
  /** By UUID. `since`: by `clock.elapsed`. */
  #troubled = new Map<string, { since: number; isTold: boolean }>();
  #replicated = '';
  #isSending = false;
  #hasEnded = false;

  /** `host`: may answer from its last known state. `onSettings`: called when other VMs are replicated. */
  constructor(host: Host, sender: RetryLoop, onSettings: () => void) {
    this.#host = host;
    this.#sender = sender;
    this.#alarms = new ReplicaAlarms(host);
    this.#onSettings = onSettings;
    this.#troubles = new StatusFile(host, replicaTroublesName);
    this.#show = activityWriter(host, 'replicas');
  }

  async look(): Promise<void> {
    const host = this.#host;
    // The copy on this host does meanwhile.
    await fetchReplicaSettings(host).catch(() => undefined);
    await noteOrigins(host).catch((error: unknown) =>
      host.log.info({ error }, 'cannot record which ESXi VMs are clones; retrying'),
    );
    const { vms, vmware = {} } = await replicaSettings(host);
    const replicated = Object.keys(vms).join();
    if (replicated !== this.#replicated) this.#onSettings();
    this.#replicated = replicated;
    const isNeeded =
      replicated !== '' ||
      Object.keys(vmware).length > 0 ||
      (await namesIn(replicasFolder(host))).some((name) => /^[\da-f-]{36}\./.test(name));
    if (this.#hasEnded || !(isNeeded || this.#isSending)) return;
    if (!isNeeded) await this.#sender.stop().then(() => untidyFile(host).show([]));
    else if (!this.#isSending) this.#sender.start();
    this.#isSending = isNeeded;
    await this.#report(vms, vmware);
  }

  end(): Promise<void> {
    this.#hasEnded = true;
    return this.#sender.stop();
  }

  async #report(wishes: ReplicaSettings['vms'], ofVmware: ReplicaSettings['vms']): Promise<void> {
    const host = this.#host;
    const [self, now, before] = [await nodeNameOf(host), host.clock.elapsed(), this.#troubled];
    const { found, gone } = await this.#judge(wishes, self);
    const onEsxi = await replicatedOnEsxi(host);
    found.push(
      ...(await this.#judgeOnEsxi(
        ofVmware,
        onEsxi.filter(({ isShared }) => !isShared),
      )),
    );
    gone.push(...onEsxi.flatMap(({ name, from, isShared }) => (isShared ? needless(name, from) : [])));
    const left = await goneFromEsxi(host, ofVmware);
    found.push(...left.found);
    gone.push(...left.gone, ...(await goneWithHost(host, wishes, self)));
    const [problems, news, ended]: [Finding[], Finding[], string[]] = [[], [], []];
    this.#troubled = new Map();
    for (const { uuid, name, trouble, from = self } of found) {
      const { since = now, isTold = false } = before.get(uuid) ?? {};
      if (trouble === undefined && isTold) ended.push(name);
      if (trouble === undefined) continue;
      const { mostLossS = 0 } = (from === self ? wishes : ofVmware)[uuid] ?? {};
      const isDue =
        now - since >= Math.min(1000 * mostLossS, patienceMs[trouble.id as keyof typeof patienceMs]);
      const problem: Finding = {
        ...trouble,
        id: 'replica-at-risk',
        severity: 'error',
        host: from,
        subject: name,
        title: `${name}: ${trouble.title}`,
      };
      if (isDue) problems.push(problem);
      if (isDue && !isTold) news.push(problem);
      this.#troubled.set(uuid, { since, isTold: isTold || isDue });
    }
    if (news.length > 0)
      notifyInBackground(host, {
        kind: 'vm-copies',
        title: `If ${[...new Set(news.map((each) => each.host))].join(' or ')} fails, ${count(news.length, 'replicated VM')} would not restart.`,
        lines: news.map(inSentences),
      });
    if (ended.length > 0)
      notifyInBackground(host, {
        kind: 'vm-copies',
        title: `Replicas that ${self} sends are up to date again.`,
        lines: ended,
        isAllClear: true,
      });
    await this.#troubles.show(found.map(({ uuid, peer, trouble }) => [uuid, peer, trouble]));
    await this.#show([], [...(await this.#alarms.look(gone)), ...problems, ...gone]);
  }

  /** The failover reports the VMs of a silent host. */
  async #judgeOnEsxi(
    wishes: ReplicaSettings['vms'],
    vms: Awaited<ReturnType<typeof replicatedOnEsxi>>,
  ): Promise<Judged[]> {
    const sending = vms.length === 0 ? [] : await readSending(this.#host);
    return vms.flatMap(({ uuid, name, from, isSilent }) => {
      const [wish, sent] = [wishes[uuid], sending.find((each) => each.uuid === uuid)];
      return wish === undefined || isSilent
        ? []
        : {
            uuid,
            name,
            from,
            peer: sent?.peer,
            trouble: replicaTrouble(wish, { ...sent, error: this.#sender.failure ?? sent?.error }),
          };
    });
  }

  /** Goes by the VMs, not by what the sender says: that may have failed at its start. */
  async #judge(wishes: ReplicaSettings['vms'], self: string): Promise<{ found: Judged[]; gone: Finding[] }> {
    const host = this.#host;
    const [sending, record, mounts, { sharedFolders = [] }, vms] = await Promise.all([
      readSending(host),
      knownCopies(host),
      host.machine.mounts(),
      configOf(host),
      host.hypervisor.vms().catch(() => undefined),
    ]);
    const [found, gone]: [Judged[], Finding[]] = [[], []];
    for (const [uuid, wish] of Object.entries(wishes)) {
      const [sent, vm, entry] = [
        sending.find((each) => each.uuid === uuid),
        vms?.find((each) => each.uuid === uuid),
        record.get(uuid),
      ];
      // It is reported as an outdated copy, and may only have lost its mark.
      if (vm !== undefined && standingOf(entry, kvmCopyId(vm.spec.copyMark)) !== 'current') continue;
      const isDue =
        vm === undefined
          ? vms === undefined && sent !== undefined
          : hasLocalDisks(vm.spec, { mounts, sharedFolders });
      // A failed disk has its own error.
      if (sent?.diskFault !== undefined) continue;
      if (isDue)
        found.push({
          uuid,
          name: vm?.name ?? wish.name,
          peer: sent?.peer,
          trouble: replicaTrouble(wish, { ...sent, error: this.#sender.failure ?? sent?.error }),
        });
      else if (vms !== undefined && entry?.current?.copy.host === self && entry.order === undefined)
        gone.push({
          ...unused(wish.name, self),
          ...(vm === undefined && { stranded: [{ uuid, name: wish.name }] }),
        });
    }
    return { found, gone };
  }
}
