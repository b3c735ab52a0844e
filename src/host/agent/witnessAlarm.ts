import type { Finding } from '../../contract/finding.ts';
import { listed } from '../../contract/listed.ts';
import { askForReports } from '../actions/pause/allHosts.ts';
import type { Message } from '../cluster/notify/message.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { isPaused } from '../cluster/run-files/pause.ts';
import { WaitNotifier } from '../failover/kvm/read/waits.ts';
import type { Host } from '../host.ts';
import { type EngineState, pacemakerAnswers } from '../ports/clusterEngine.ts';
import { workingHosts } from './waitsFor.ts';

/** With the patience of `WaitNotifier`, this makes three minutes. A witness that reboots is back by then. */
const longerMs = 165_000;
const answerMs = 3000;
/** This document exists from the notification to the all-clear. Only the host that creates it notifies. */
const alarmName = 'witness-lost';

/** Notifies the admins once for the site if the witness does not vote, and when it does again. */
export class WitnessAlarm {
  readonly #host: Host;
  readonly #self: string;
  readonly #waits: WaitNotifier;
  #due: Message | undefined;

  constructor(host: Host, self: string) {
    this.#host = host;
    this.#self = self;
    const { clock, engine, log } = host;
    const notify = (message: Message): void => {
      this.#due = message;
    };
    this.#waits = new WaitNotifier({ clock, engine, log, notify, missingVms: async () => [] }, longerMs);
  }

  async look(state: EngineState): Promise<void> {
    const { witness, quorate } = state;
    // A host without quorum or engine reports that instead.
    const isInService = quorate && pacemakerAnswers(state);
    if (witness?.votes === false && isInService && !(await isPaused(this.#host))) {
      await this.#waits.reconcile([lost(witness.address)]);
      return await this.#raiseIfDue(state, witness.address);
    }
    this.#due = undefined;
    await this.#waits.reconcile([]);
    if (isInService && workingHosts(state, this.#host.clock.now())[0] === this.#self)
      await this.#endIfOver(state);
  }

  async #raiseIfDue(state: EngineState, address: string): Promise<void> {
    const due = this.#due;
    if (due === undefined) return;
    this.#due = undefined;
    const { reports } = await this.#askMembers(state);
    const unheard = [...reports].flatMap(([name, report]) => (report.hasWitnessVote === false ? name : []));
    // Two notifications are better than none.
    if (!(await this.#host.engine.createDocument(alarmName, address).catch(() => true))) return;
    const title =
      unheard.length === 0 ? due.title : `The witness ${address} gives ${listed(unheard)} no vote.`;
    notifyInBackground(this.#host, { ...due, kind: 'witness-lost', title });
  }

  async #endIfOver(state: EngineState): Promise<void> {
    const { engine } = this.#host;
    const { witness } = state;
    if (witness?.votes === false || !(await engine.documents(alarmName)).has(alarmName)) return;
    // The admins have removed the witness.
    if (witness === undefined) return await engine.removeDocument(alarmName);
    const { reports, silent } = await this.#askMembers(state);
    if ([...reports.values()].some(({ hasWitnessVote }) => hasWitnessVote !== true)) return;
    // A host of release 0.4.1 would never say.
    if ([...silent.values()].some(({ kind }) => kind !== 'unsupported')) return;
    await engine.removeDocument(alarmName);
    const title = `The witness ${witness.address} votes again.`;
    notifyInBackground(this.#host, { kind: 'witness-back', title, lines: [] });
  }

  #askMembers({ members }: EngineState): ReturnType<typeof askForReports> {
    const names = members.filter(({ online }) => online).map(({ name }) => name);
    return askForReports(this.#host, names, answerMs);
  }
}

/** It names no host, since no VM waits for the witness. */
const lost = (address: string): Finding => ({
  id: 'witness-lost',
  severity: 'error',
  title: `The witness ${address} does not vote.`,
  cause: 'Until it is back, the failure of one host can stop all VMs.',
  remedy:
    'Check corosync-qnetd and TCP port 5403 there. Restart no service on a host whose partner is away: it would lose quorum. If the witness is gone for good, use “Change the witness”.',
});
