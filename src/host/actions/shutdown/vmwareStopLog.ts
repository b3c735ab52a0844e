import { nextStamp } from '../../../contract/cluster/failover.ts';
import type { StoppedHost, StopRecord } from '../../../contract/host-api/vmwareSiteStop.ts';
import { coalesce } from '../../../util/queue.ts';
import { pause } from '../../../util/time.ts';
import {
  isDue,
  joinRecords,
  localJournalAge,
  readStopRecord,
  writeStopRecord,
} from '../../cluster/vmware-access/stopRecord.ts';
import type { Host } from '../../host.ts';

/** A system disk that hangs must not keep the guests from shutting down. */
const writeMs = 2000;

/** Keeps this host's record of the VMs that the stop of the site has found running. No method rejects. */
export class StopLog {
  readonly #host: Host;
  #record: StopRecord;
  #written = '';

  private constructor(host: Host, record: StopRecord) {
    this.#host = host;
    this.#record = record;
  }

  /** Continues an earlier record if no keeper has dealt with it: the power may fail twice in a row. */
  static async open(host: Host, offAt: number): Promise<StopLog> {
    const unread = (error: unknown): undefined => {
      host.log.error({ error }, 'cannot read the state of the VMware hosts');
      return undefined;
    };
    const [age = {}, before] = await Promise.all([
      localJournalAge(host).catch(unread),
      readStopRecord(host).catch(unread),
    ]);
    const { round = age.siteStops ?? 0, hosts = [] } =
      before !== undefined && isDue(before, age) ? before : {};
    const log = new StopLog(host, { format: 1, round, stamp: nextStamp(offAt, age.stamp), hosts });
    await log.#save();
    return log;
  }

  hadTools(name: string, vmx: string): boolean {
    const { vms = [] } = this.#record.hosts.find((each) => each.name === name) ?? {};
    return vms.some((vm) => vm.vmx === vmx && vm.hasTools);
  }

  /** Adds what a VMware host shows. */
  note(seen: StoppedHost): Promise<void> {
    if (seen.vms.length > 0) this.#setEnd([seen.name], undefined);
    return this.add({ ...this.#record, hosts: [seen] });
  }

  /** Adds what another Linux host has seen, which may have looked before the first VMs were off. */
  add(record: StopRecord): Promise<void> {
    this.#record = joinRecords(this.#record, record);
    return this.#save();
  }

  /** Notes that nothing runs on these hosts any more. */
  end(names: readonly string[]): Promise<void> {
    this.#setEnd(names, this.#host.clock.now());
    return this.#save();
  }

  #setEnd(names: readonly string[], endedAt: number | undefined): void {
    const hosts = this.#record.hosts.map((each) => (names.includes(each.name) ? { ...each, endedAt } : each));
    this.#record = { ...this.#record, hosts };
  }

  #save(): Promise<void> {
    return pause(this.#host.clock, writeMs, { woken: this.#write() });
  }

  readonly #write = coalesce(async (): Promise<void> => {
    const text = JSON.stringify(this.#record);
    if (text === this.#written) return;
    this.#written = text;
    await writeStopRecord(this.#host, this.#record).catch((error: unknown) =>
      this.#host.log.error({ error }, 'cannot record which VMs ran on VMware'),
    );
  });
}
