import { type Finding, inSentences } from '../../contract/finding.ts';
import type { SentReplica } from '../../contract/vm/replicas.ts';
import { firstOf } from '../../util/words.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { notifyInBackground } from '../notify/send.ts';
import { readSending, readUntidy } from '../replicas/status.ts';

/** Reports the failed disks of replicated VMs, and tidying up that keeps failing. Neither ends without an admin. */
export class ReplicaAlarms {
  readonly #host: Host;
  #told = new Set<string>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns the problems, and sends a notification of each new one. */
  async look(): Promise<Finding[]> {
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
    for (const problem of problems.filter(({ title }) => !this.#told.has(title)))
      notifyInBackground(host, {
        kind: problem.id === 'replica-untidy' ? 'vm-copies' : 'vms-down',
        title: problem.title,
        lines: [problem.cause, problem.remedy].filter((line) => line !== undefined),
      });
    this.#told = new Set(problems.map(({ title }) => title));
    return problems;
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
