import { createHash } from 'node:crypto';
import { MinimeError } from '../../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../../src/contract/hostPaths.ts';
import { element } from '../../../../../src/util/xml.ts';
import type { ExecOptions, ExecResult, RemoteHost } from '../../../ssh/remoteHost.ts';
import { PACEMAKER_CIB } from '../../plan/engine/engine.ts';
import { QDEVICE_KEYS, QNETD } from '../../plan/witness.ts';
import { ScriptedHost } from '../scriptedHost.ts';
import { without } from './cibModel.ts';
import { EngineModel, withConfiguration } from './engineModel.ts';
import { COROSYNC, type Machine, namesIn, PACEMAKER, pathsBelow, put, textOf } from './machine.ts';

/** The output of a command, its exit code, or all of its result. */
type Answer = string | number | Partial<ExecResult> | undefined;

/**
 * Machines in memory that answer the commands of a deployment without shared storage. It is much faster than
 * a lab, so that a change can be cut off after each command that has an effect.
 */
export class ModelSite {
  readonly machines: Machine[];
  readonly engine: EngineModel;
  /** The console loses all hosts after this many more effects. */
  effectsLeft = Number.POSITIVE_INFINITY;

  constructor(machines: Machine[]) {
    this.machines = machines;
    this.engine = new EngineModel(machines);
  }

  /** The machines that are on, as a console with this prefix for its inventory IDs reaches them. */
  connected(prefix: string): Map<string, RemoteHost> {
    const on = this.machines.filter(({ isOn }) => isOn);
    return new Map(on.map((machine) => [prefix + machine.id, this.#remote(machine)]));
  }

  #remote(machine: Machine): RemoteHost {
    const connected = <T>(work: () => T): T => {
      if (this.effectsLeft > 0) return work();
      throw new MinimeError({ kind: 'unreachable', message: 'The console was cut off.' });
    };
    const remote = new ScriptedHost(machine.id);
    remote.answer = (argv, options) => {
      const answer = connected(() => this.#run(machine, argv, options));
      if (typeof answer === 'string') return { stdout: answer };
      return typeof answer === 'number' ? { code: answer } : (answer ?? {});
    };
    remote.readFile = async (path) =>
      connected(() => (machine.files.has(path) ? Buffer.from(textOf(machine, path), 'latin1') : null));
    remote.writeFile = async (path, content, { mode }) =>
      connected(() => this.#effect(() => put(machine, path, Buffer.from(content).toString('latin1'), mode)));
    return remote;
  }

  #effect(work: () => unknown): undefined {
    work();
    this.effectsLeft--;
    return undefined;
  }

  #run(machine: Machine, [tool = '', ...args]: readonly string[], options: ExecOptions): Answer {
    const last = args.at(-1) ?? '';
    const operands = args.filter((word) => !word.startsWith('-'));
    const remove = (paths: readonly string[]): undefined =>
      this.#effect(() =>
        paths.flatMap((path) => pathsBelow(machine, path)).map((one) => machine.files.delete(one)),
      );
    switch (tool) {
      case 'env':
        return args[1] === 'cibadmin' ? this.#cibadmin(machine, args.slice(2)) : undefined;
      case 'sh':
      case '/bin/sh':
        return this.#script(machine, args.slice(1), options);
      case 'systemctl':
        return this.#systemctl(machine, args[0] ?? '', operands.slice(1), args.includes('--now'));
      case 'stat':
        return statOf(machine, args[0] ?? '', last);
      case 'sha256sum':
        return createHash('sha256').update(textOf(machine, last), 'latin1').digest('hex');
      case 'cat':
        return textOf(machine, last);
      case 'grep':
        return textOf(machine, last).includes(args.at(-2) ?? '') ? 0 : 1;
      case 'rm':
        return remove(operands);
      case 'find':
        if (args.includes('cluster-*.crt'))
          return pathsBelow(machine, QNETD)
            .filter((path) => path.includes('/cluster-'))
            .join('\n');
        return last === '-delete' && !args.includes('-empty') ? remove(operands) : '';
      case 'install':
        return operands.length < 2
          ? 0
          : this.#effect(() => put(machine, last, textOf(machine, operands[0] ?? '')));
      case 'ssh-keygen':
        return machine.files.has(last) ? textOf(machine, last) : 1;
      case 'mountpoint':
        return 1;
      case 'corosync-qnetd-certutil':
        return this.#effect(() =>
          put(machine, `${QNETD}/qnetd-cacert.crt`, textOf(machine, '/etc/machine-id')),
        );
      case 'corosync-qdevice-tool':
        if (!machine.active.has('corosync-qdevice.service')) return 1;
        return `Algorithm:\t\t${machine.dropsVote === true ? 'Fifty-Fifty split' : 'LMS'}\nState:\t\t\tConnected`;
      case 'corosync-quorumtool':
        return `Nodes:            ${machine.isCutOff === true ? 1 : namesIn(machine.loaded).length}\n`;
      case hostPaths.command: {
        let failure: string | undefined;
        this.#effect(() => (failure = this.engine.vmcl(machine, args)));
        return failure === undefined ? 0 : { code: 1, stderr: failure };
      }
      default:
        return /^(cibadmin|crm_|corosync-c)/.test(tool) ? this.#engineTool(machine, tool, args) : undefined;
    }
  }

  #cibadmin(machine: Machine, args: readonly string[]): Answer {
    if (args.includes('--query')) return textOf(machine, PACEMAKER_CIB);
    return this.#effect(() => this.engine.cibadmin(machine, args));
  }

  #engineTool(machine: Machine, tool: string, args: readonly string[]): Answer {
    const { engine } = this;
    if (!machine.active.has(PACEMAKER)) return 102;
    if (tool === 'cibadmin') return this.#cibadmin(machine, args);
    if (tool === 'crm_mon') return engine.monitor(machine);
    if (tool === 'corosync-cmapctl') return cmapOf(machine.loaded, args.includes('-g'));
    if (tool === 'corosync-cfgtool') return this.#effect(() => engine.reload());
    const edit = (change: Parameters<EngineModel['edit']>[1]) =>
      this.#effect(() => engine.edit(machine, change));
    if (args.includes('--remove'))
      return edit((cib) => without(cib, ({ attributes }) => attributes['uname'] === args.at(-1)));
    if (tool === 'crm_attribute') {
      const [name = '', value] = [args[args.indexOf('--name') + 1], args.at(-1)];
      const pair = element('nvpair', { id: `cib-bootstrap-options-${name}`, name, value });
      const set = element('cluster_property_set', { id: 'cib-bootstrap-options' }, [pair]);
      return edit((cib) =>
        withConfiguration(cib, element('configuration', {}, [element('crm_config', {}, [set])])),
      );
    }
    if (!args.includes('target-role')) return undefined;
    const id = `${args[1]}-role`;
    const role = element('meta_attributes', { id }, [element('nvpair', { name: 'target-role' })]);
    const resources = element('resources', {}, [element('group', { id: args[1] }, [role])]);
    return edit((cib) =>
      args.includes('Stopped')
        ? withConfiguration(cib, element('configuration', {}, [resources]))
        : without(cib, ({ attributes }) => attributes['id'] === id),
    );
  }

  #systemctl(machine: Machine, verb: string, units: readonly string[], isNow: boolean): Answer {
    const { enabled, active } = machine;
    if (verb === 'is-active')
      return {
        stdout: units.map((unit) => (active.has(unit) ? 'active' : 'inactive')).join('\n'),
        code: units.some((unit) => active.has(unit)) ? 0 : 3,
      };
    if (verb === 'is-enabled')
      return units.map((unit) => (enabled.has(unit) ? 'enabled' : 'disabled')).join('\n');
    if (!['enable', 'disable', 'start', 'stop'].includes(verb)) return undefined;
    return this.#effect(() => {
      for (const unit of units) {
        if (verb === 'enable') enabled.add(unit);
        if (verb === 'disable') enabled.delete(unit);
        if (verb === 'start' && unit === COROSYNC) this.engine.start(machine);
        else if (verb === 'stop' && unit === COROSYNC) this.engine.stop(machine);
        else if (verb === 'start' || (verb === 'enable' && isNow)) active.add(unit);
        else if (verb === 'stop' || isNow) active.delete(unit);
      }
    });
  }

  #script(
    machine: Machine,
    [text = '', name, ...args]: readonly string[],
    { stdin = '' }: ExecOptions,
  ): Answer {
    const write = (path: string, content = String(stdin)): undefined =>
      this.#effect(() => put(machine, path, content));
    if (name === 'minime-test')
      return args[0] !== '-d' && pathsBelow(machine, args[1] ?? '').length > 0 ? 0 : 1;
    if (text.includes('ssh-keygen')) {
      const hash = createHash('sha512').update(textOf(machine, '/etc/machine-id') + args[0]);
      const key = `ssh-ed25519 ${hash.digest('hex').slice(0, 68)}`;
      put(machine, `${args[0]}.pub`, key);
      return write(args[0] ?? '', key);
    }
    if (text.includes('algorithm str lms')) return this.#effect(() => (machine.dropsVote = false));
    if (text.includes('witness.crt')) {
      machine.files.delete(`${QDEVICE_KEYS}/qdevice-net-node.p12`);
      return write(`${QDEVICE_KEYS}/witness.crt`);
    }
    if (text.includes('corosync-qnetd-certutil')) return write(`${QNETD}/cluster-${args[0]}.crt`);
    if (text.includes(' -M ')) return write(`${QDEVICE_KEYS}/qdevice-net-node.p12`);
    return text.includes(PACEMAKER_CIB) ? write(PACEMAKER_CIB) : undefined;
  }
}

/** Folders are not modelled, so all are there. */
function statOf(machine: Machine, format: string, path: string): Answer {
  if (format === '--format=%F') return 0;
  if (format === '--format=%a %U %F')
    return path === hostPaths.dispatch
      ? '700 root directory'
      : '600 hacluster regular\n600 hacluster regular\n700 root directory';
  const mode = machine.files.get(path)?.mode;
  return mode === undefined ? 1 : `${Number.parseInt(mode, 8).toString(8)} root root regular file`;
}

function cmapOf(conf: string, isOnlyName: boolean): string {
  const name = `totem.cluster_name (str) = ${/cluster_name: (\S+)/.exec(conf)?.[1]}`;
  const nodes = conf
    .split('node {')
    .slice(1)
    .flatMap((node, at) =>
      [...node.matchAll(/(name|nodeid|ring\d_addr): (\S+)/g)].map(
        ([, key, value]) => `nodelist.node.${at}.${key} (str) = ${value}`,
      ),
    );
  return isOnlyName
    ? name
    : [name, `totem.token (u32) = ${/token: (\d+)/.exec(conf)?.[1]}`, ...nodes].join('\n');
}
