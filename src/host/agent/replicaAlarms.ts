import { type Finding, inSentences } from '../../contract/finding.ts';
import type { SentReplica } from '../../contract/vm/replicas.ts';
import { firstOf } from '../../util/words.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { readSending, readUntidy } from '../replicas/status.ts';

/** An admin who deletes a VM has this long to delete its replica too. */
const patienceMs = 120_000;

/** Reports replicated VMs that are gone or whose disks have failed, and tidying up that keeps failing. None of that ends without an admin. */
export class ReplicaAlarms {
  readonly #host: Host;
  #told = new Set<string>();
  /** Since when only the replica of a VM is left, by the title of that problem and by `clock.elapsed`. */
  #leftSince = new Map<string, number>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns the problems, and sends a notification of each new one. `unused` are those of replicas that get no passes. */
  async look(unused: readonly Finding[]): Promise<Finding[]> {
    const host = this.#host;
    const self = await nodeNameOf(host);
    const untidy = (await readUntidy(host)).map(
      ({ name, error }): Finding => ({
        id: 'replica-untidy',
        severity: 'error',
        host: self,
        subject: name,
        title: `${self} cannot tidy up the disks of ${name}.`,
        cause: [error.message, error.cause].filter(Boolean).join(' '),
        remedy: `${error.remedy ?? 'Remove that cause.'} Minime keeps trying. Until then, the VM may lack its replica.`,
      }),
    );
    const problems = [...failedDisks(self, await readSending(host)), ...untidy];
    const toTell = [...problems, ...this.#lasting(unused.filter(({ stranded }) => stranded !== undefined))];
    for (const problem of toTell.filter(({ title }) => !this.#told.has(title)))
      notifyInBackground(host, {
        kind: problem.id === 'vm-disk-failed' ? 'vms-down' : 'vm-copies',
        title: problem.title,
        lines: [problem.cause, problem.remedy].filter((line) => line !== undefined),
      });
    this.#told = new Set(toTell.map(({ title }) => title));
    return problems;
  }

  #lasting(problems: readonly Finding[]): Finding[] {
    const now = this.#host.clock.elapsed();
    this.#leftSince = new Map(problems.map(({ title }) => [title, this.#leftSince.get(title) ?? now]));
    return problems.filter(({ title }) => now - (this.#leftSince.get(title) ?? now) >= patienceMs);
  }
}

/** The VMs on one disk share one problem. */
function failedDisks(self: string, sent: readonly SentReplica[]): Finding[] {
  const faults = new Map(
    sent.flatMap(({ diskFault }) => (diskFault === undefined ? [] : [[diskFault.message, diskFault]])),
  );
  return [...faults.values()].map(({ message, cause, remedy }) => {
    const vms = sent.filter(({ diskFault }) => diskFault?.message === message);
    const names = firstOf(
      vms.map(({ name }) => name),
      10,
    );
    return {
      id: 'vm-disk-failed',
      severity: 'error',
      host: self,
      subject: names,
      title: `The storage of ${names} on ${self} has failed.`,
      cause: inSentences({ title: message, cause }),
      remedy: `${remedy} "vmcl replica states" shows what that loses. ${self} can stay on.`,
      stranded: vms.map(({ uuid, name }) => ({ uuid, name })),
    };
  });
}
