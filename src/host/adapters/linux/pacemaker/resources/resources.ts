import { setTimeout as sleep } from 'node:timers/promises';
import { attribute, children, element, writeXml, type XmlElement } from '../../../../../util/xml.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { toolFailed } from '../../runner/childRunner.ts';

/** Exit codes of cibadmin, from Pacemaker's crm/common/results.h. */
const exists = 108;
const noSuchObject = 105;
const timeoutMs = 20_000;
const lookAgainMs = 500;
/** Short, because the failed stop has already given processes time to end. */
const stopTimeoutS = 20;

interface Operation {
  interval: string;
  timeout: string;
  'on-fail'?: 'block';
}

export interface PrimitiveOptions {
  /** Name of an `ocf:heartbeat` agent. */
  type: string;
  parameters: Readonly<Record<string, string>>;
  meta: Readonly<Record<string, string>>;
  operations: Readonly<Record<'monitor' | 'start' | 'stop', Operation>>;
}

export function primitiveXml(id: string, { type, parameters, meta, operations }: PrimitiveOptions): string {
  const pairs = (set: string, values: Readonly<Record<string, string>>): XmlElement =>
    element(
      set,
      { id: `${id}-${set}` },
      Object.entries(values).map(([name, value]) =>
        element('nvpair', { id: `${id}-${set}-${name}`, name, value }),
      ),
    );
  const ops = Object.entries(operations).map(([name, rest]) =>
    element('op', { id: `${id}-${name}`, name, ...rest }),
  );
  return writeXml(
    element('primitive', { id, class: 'ocf', provider: 'heartbeat', type }, [
      pairs('instance_attributes', parameters),
      pairs('meta_attributes', meta),
      element('operations', {}, ops),
    ]),
  );
}

export const parametersOf = (primitive: XmlElement): Map<string, string> =>
  new Map(
    children(primitive, 'instance_attributes')
      .flatMap((set) => children(set, 'nvpair'))
      .map((pair) => [attribute(pair, 'name'), attribute(pair, 'value')]),
  );

/** Changes the resources of Pacemaker. Callers must make sure that ids contain no quotes. */
export class Resources {
  readonly #runner: Runner;

  constructor(runner: Runner) {
    this.#runner = runner;
  }

  /** False if the id already exists. That resource then stays unchanged. */
  async create(xml: string): Promise<boolean> {
    const argv = ['cibadmin', '--create', '--scope', 'resources', '--xml-pipe'];
    const result = await this.#runner.run(argv, { timeoutMs, input: xml });
    if (result.code === exists) return false;
    if (result.code !== 0) throw toolFailed(argv, result);
    return true;
  }

  /** `value`: one of its parameters must have this value. */
  async has(id: string, value?: string): Promise<boolean> {
    const parameter = value === undefined ? '' : `[instance_attributes/nvpair[@value='${value}']]`;
    const argv = ['cibadmin', '--query', '--xpath', `//primitive[@id='${id}']${parameter}`];
    const result = await this.#runner.run(argv, { timeoutMs });
    if (result.code === noSuchObject) return false;
    if (result.code !== 0) throw toolFailed(argv, result);
    return true;
  }

  async modify(scope: 'resources' | 'constraints', xml: string): Promise<void> {
    const argv = ['cibadmin', '--modify', '--allow-create', '--scope', scope, '--xml-pipe'];
    await this.#runner.must(argv, { timeoutMs, input: xml });
  }

  /**
   * Repeats the failed stop of a resource, then has Pacemaker continue with it. Must be called on the host
   * where the stop failed.
   */
  async finishStop(id: string, host: string): Promise<void> {
    const stop = ['crm_resource', '--force-stop', '--resource', id, `--timeout=${stopTimeoutS}s`];
    await this.#runner.must(stop, { timeoutMs: (stopTimeoutS + 5) * 1000 });
    // Pacemaker then checks whether the resource runs there, and finds that it does not.
    const cleanup = ['crm_resource', '--cleanup', '--resource', id, '--node', host];
    await this.#runner.must(cleanup, { timeoutMs: 30_000 });
  }

  /** Pacemaker then starts the resource, if it failed to do so before. */
  async forgetFailures(id: string): Promise<void> {
    await this.#runner.must(['crm_resource', '--cleanup', '--resource', id], { timeoutMs: 30_000 });
  }

  async setRole(id: string, role: 'Started' | 'Stopped'): Promise<void> {
    const parameter = ['--meta', '--set-parameter', 'target-role', '--parameter-value', role];
    await this.#runner.must(['crm_resource', '--resource', id, ...parameter], { timeoutMs });
  }

  /**
   * Stops a resource. Resolves with true when it runs nowhere, with false if it still runs after this time.
   * Must come before `delete`: Pacemaker loses the settings of a resource that is no longer configured,
   * including that a failed stop must not fence the host.
   */
  async stop(id: string, patienceMs: number): Promise<boolean> {
    await this.setRole(id, 'Stopped');
    for (const end = performance.now() + patienceMs; performance.now() < end; await sleep(lookAgainMs)) {
      const { stdout, stderr } = await this.#runner.run(['crm_resource', '--resource', id, '--locate']);
      if (/is NOT running/.test(stdout + stderr)) return true;
    }
    return false;
  }

  /** If the resource still runs, Pacemaker stops it. Does nothing if there is no such element. */
  async delete(tag: 'primitive' | 'rsc_location', id: string): Promise<void> {
    const argv = ['cibadmin', '--delete', '--xpath', `//${tag}[@id='${id}']`];
    const result = await this.#runner.run(argv, { timeoutMs });
    if (result.code !== 0 && result.code !== noSuchObject) throw toolFailed(argv, result);
  }
}
