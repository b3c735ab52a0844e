import { turnOf, type UpdateRun } from '../../../src/contract/cluster/update.ts';
import { qemuProblem } from '../../../src/embedded/world/hostPackages.ts';
import type { Scene } from './scene.ts';
import type { Verdict } from './verdict.ts';

/** A host that never returns is given up after half an hour, and other hosts may have had their turns before. */
export const updatePatienceS = 50 * 60;

/** Judges an update of all hosts by what the hosts do, and by what the preview and the run have shown to the admin. */
export class UpdateWatch {
  /** True from the order until the admin has seen the run end, and its last host back in service. */
  isOpen = false;
  /** The VMs of which the preview has said that they are shut down. */
  readonly named = new Set<string>();
  /** Those of them that the update has stopped, and has not started since. */
  readonly keptOff = new Set<string>();
  /** The run as the admin has last seen it. */
  shown: UpdateRun | undefined;
  readonly #scene: Scene;
  readonly #verdict: Verdict;

  constructor(scene: Scene, verdict: Verdict) {
    this.#scene = scene;
    this.#verdict = verdict;
  }

  /** Must be called with each event of the world. */
  notice(host: string, text: string): void {
    if (!this.isOpen || !this.#scene.members.includes(host)) return;
    const [, vm = '', what] = /^(web|db) (is off|runs)$/.exec(text) ?? [];
    if (what === 'runs') this.keptOff.delete(vm);
    if (what === 'is off' && this.named.has(vm)) this.keptOff.add(vm);
    else if (what === 'is off')
      this.#fail('unnamed stop', `${host} stops ${vm}, which the preview has not named.`);
    if (text === 'begins to install its updates' || text === 'begins to reboot') this.#beginsWork(host, text);
  }

  /** Must be called with each state of the run that the admin sees. */
  see(run: UpdateRun): void {
    this.shown = run;
    const turn = turnOf(run);
    this.#scene.outForUpdate = turn?.isOut === true ? turn.host : undefined;
    if (run.state === 'stopped' && !(run.failure?.cause && run.failure.remedy))
      this.#fail(
        'unexplained',
        `The update has stopped without a cause and a remedy: ${run.failure?.message}`,
      );
  }

  #beginsWork(host: string, text: string): void {
    const { cluster } = this.#scene.site;
    if ((cluster.host(host).boot?.instances.size ?? 0) > 0)
      this.#fail('not empty', `${host} ${text} while a VM runs there.`);
    for (const other of this.#scene.members.filter((each) => each !== host)) {
      const { packages } = cluster.host(other);
      if (packages.isUnfinished || qemuProblem(packages) !== undefined)
        this.#fail('second host', `${host} ${text}, although the update of ${other} has not proved itself.`);
    }
  }

  #fail(how: string, text: string): void {
    this.#verdict.fail('bad-update', how, text);
  }
}
