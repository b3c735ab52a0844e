import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  obstaclesOf,
  turnOf,
  type UpdateRun,
  type UpdateStep,
  vmsToStop,
} from '../../../src/contract/cluster/update.ts';
import type { PackageFault, UpdateOffer } from '../../../src/contract/console-api/embedded.ts';
import { offerUpdates, setPackageFault } from '../../../src/embedded/breakage.ts';
import { type SiteDescription, VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import type { Boot } from '../../../src/embedded/world/boot.ts';
import { fetchRun } from '../../../src/host/actions/update/turn.ts';
import { runVmcl } from '../../../src/host/api/cli/run.ts';

export const web = { name: 'web', host: 'n1' };
export const db = { name: 'db', host: 'n2' };
export const local = { name: 'files', host: 'n1', local: true, autostart: true };
export const installs = /begins to install/;

/** An admin who updates a site of embedded hosts. */
export class Updating {
  readonly site: VmwareSite;
  #from = 0;

  constructor(site: VmwareSite) {
    this.site = site;
  }

  async begin(on = 'n1'): Promise<UpdateRun> {
    const preview = await this.site.order(on, 'update.preview', {});
    assert.deepEqual(obstaclesOf(preview), []);
    this.#from = this.site.events.length;
    const mayStop = vmsToStop(preview).map(({ uuid }) => uuid);
    return (await this.site.order(on, 'update.begin', { mayStop })).run;
  }

  /** The events of the world since the update began, each behind its host. */
  events(pattern: RegExp): string[] {
    const all = this.site.events.slice(this.#from).map(({ host, text: what }) => `${host} ${what}`);
    return all.filter((line) => pattern.test(line));
  }

  async until(holds: (run: UpdateRun) => boolean, everyS = 10): Promise<UpdateRun> {
    const { site } = this;
    let run: UpdateRun | null | undefined;
    for (let waitedS = 0; waitedS < 3600; waitedS += everyS) {
      const on = site.members.findLast((name) => site.cluster.host(name).boot?.booted === true);
      const { boot } = site.cluster.host(on ?? 'n1');
      if (on !== undefined && boot !== undefined)
        run = await site.outcome(
          Promise.race([fetchRun(site.host(on), on), boot.ended.then(() => undefined)]),
        );
      if (run && holds(run)) return run;
      await site.wait(everyS);
    }
    throw new Error(`The update does not get there: ${JSON.stringify(run)}`);
  }

  untilStep(host: string, step: UpdateStep): Promise<UpdateRun> {
    return this.until((run) => turnOf(run)?.host === host && turnOf(run)?.step === step, 1);
  }

  async untilEvent(pattern: RegExp): Promise<void> {
    await this.site.wait(1800, () => this.events(pattern).length > 0);
    assert.ok(this.events(pattern).length > 0, `Nothing like ${pattern} has happened.`);
  }

  async mustEnd(state: UpdateRun['state'] = 'done'): Promise<UpdateRun> {
    const run = await this.until((each) => each.state !== 'running');
    assert.equal(run.state, state, `The update is ${run.state}. ${JSON.stringify(run.failure)}`);
    return run;
  }

  /** The run must stop with these steps, and a mail and a problem must give the cause and the remedy. */
  async mustStop(steps: string, told: RegExp, remedy: RegExp): Promise<UpdateRun> {
    const run = await this.mustEnd('stopped');
    await this.site.wait(20);
    assert.equal(run.hosts.map(({ step }) => step).join(' '), steps);
    const problem = (await this.site.problems()).find(({ id }) => id === 'update-stopped');
    assert.match(problem?.cause ?? '', told);
    assert.match(problem?.remedy ?? '', remedy);
    assert.match(this.site.mails.join('\n'), /update of all hosts has stopped/);
    return run;
  }

  async mustFinish({ id }: UpdateRun, on = 'n3'): Promise<void> {
    await this.site.order(on, 'update.continue', { id });
    await this.mustEnd();
    const { hosts } = await this.site.order(on, 'update.preview', {});
    assert.ok(
      hosts.every(({ isSkipped }) => isSkipped),
      'A host still has updates.',
    );
  }

  places(...vms: string[]): string {
    return vms.map((vm) => this.site.runsOn(vm).join('+') || 'off').join(' ');
  }

  /** No guest has stopped or started since the update began. */
  mustHaveRunOn(): void {
    assert.deepEqual(this.events(/ (web|db) (is off|runs)$/), []);
    assert.doesNotMatch(this.places('web', 'db'), /off/);
  }

  bootOf(host: string): Boot {
    const { boot } = this.site.cluster.host(host);
    if (boot === undefined) throw new Error(`${host} is off.`);
    return boot;
  }

  killAgent(host: string): void {
    this.site.cluster.agents.kill(this.bootOf(host));
  }

  fault(host: string, fault: PackageFault, isThere = true): void {
    setPackageFault(this.site.cluster, host, fault, isThere);
  }

  async vmcl(on: string, words: string): Promise<{ code: number; output: string }> {
    const output = new PassThrough();
    const terminal = { input: Readable.from([]), output, error: output };
    let code = -1;
    await this.site.outcome(
      runVmcl(this.site.host(on), words.split(' '), terminal, (exit) => void (code = exit)),
    );
    output.end();
    return { code, output: await text(output) };
  }
}

/** Makes a test on a site whose mirror offers these updates. */
export const updating =
  (
    offer: UpdateOffer,
    test: (admin: Updating, site: VmwareSite) => Promise<void>,
    linux: SiteDescription['linux'] = {},
  ) =>
  (): Promise<void> =>
    VmwareSite.run(
      { hosts: [], datastores: [], timing: { diskCopyMs: 20_000 }, linux: { vms: [web, db], ...linux } },
      async (site) => {
        offerUpdates(site.cluster, offer);
        await test(new Updating(site), site);
      },
    );
