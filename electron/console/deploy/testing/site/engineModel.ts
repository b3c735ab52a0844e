import { hostPaths } from '../../../../../src/contract/hostPaths.ts';
import { element, findAll, type XmlElement } from '../../../../../src/util/xml.ts';
import { property } from '../../cib/compare.ts';
import { parseCib, toXml } from '../../cib/xml.ts';
import { PACEMAKER_CIB } from '../../plan/engine/engine.ts';
import { COROSYNC_CONF } from '../../plan/files.ts';
import { QDEVICE_KEYS } from '../../plan/witness.ts';
import { matching, merged, without } from './cibModel.ts';
import { COROSYNC, configOf, type Machine, namesIn, PACEMAKER, PAUSE, put, textOf } from './machine.ts';

const QDEVICE = 'corosync-qdevice.service';
const SBD = 'sbd.service';

/** Corosync, Pacemaker and `vmcl` on the machines of a `ModelSite`. It notes what would harm a real cluster. */
export class EngineModel {
  readonly harms: string[] = [];
  readonly #machines: readonly Machine[];

  constructor(machines: readonly Machine[]) {
    this.#machines = machines;
  }

  #forbid(isSo: boolean, { id }: Machine, what: string): void {
    if (isSo) this.harms.push(`${id} ${what}`);
  }

  #running(): Machine[] {
    return this.#machines.filter(({ isOn, active }) => isOn && active.has(PACEMAKER));
  }

  /** The host that answers when `from` calls this name. Each must have the other's keys. */
  #peer(from: Machine, name: string): Machine | undefined {
    if (configOf(from)?.nodeName === name) return from;
    const knows = (one: Machine, file: string, other: Machine, key: string): boolean =>
      textOf(one, `${hostPaths.dispatch}/${file}`).includes(
        textOf(other, `${hostPaths.dispatch}/${key}.pub`),
      );
    return this.#machines.find(
      (one) =>
        one.isOn &&
        one.active.has('minime-dispatch.service') &&
        configOf(one)?.nodeName === name &&
        knows(from, 'known_hosts', one, 'host_key') &&
        knows(one, 'authorized_keys', from, 'id_ed25519'),
    );
  }

  start(machine: Machine): void {
    if (machine.active.has(PACEMAKER)) return;
    const conf = textOf(machine, COROSYNC_CONF);
    const cib = parseCib(textOf(machine, PACEMAKER_CIB));
    const waitsForWatchdog = property(cib, 'stonith-watchdog-timeout') !== undefined;
    const hasSbd = machine.enabled.has(SBD);
    const hasWitness = conf.includes('device {');
    const listed = findAll(cib, ({ tag }) => tag === 'node').map(
      ({ attributes }) => attributes['uname'] ?? '',
    );
    const forbid = (isSo: boolean, what: string): void => this.#forbid(isSo, machine, what);
    forbid(waitsForWatchdog && !hasSbd, 'starts a Pacemaker that exits, since SBD does not run');
    forbid(hasSbd && conf.includes('two_node'), 'starts an SBD that resets it when its partner fails');
    forbid(
      hasSbd !== machine.files.has('/etc/default/sbd'),
      'has SBD without its configuration, or the reverse',
    );
    forbid(hasWitness !== machine.enabled.has(QDEVICE), 'has a witness without its client, or the reverse');
    forbid(hasWitness !== machine.files.has(`${QDEVICE_KEYS}/qdevice-net-node.p12`), 'has the wrong keys');
    forbid(
      listed.some((name) => !namesIn(conf).includes(name)),
      'would fence a host that has left',
    );
    forbid(!machine.knowsVms, 'votes without knowing the VMs');
    const [other] = this.#running();
    if (other !== undefined) put(machine, PACEMAKER_CIB, textOf(other, PACEMAKER_CIB));
    machine.loaded = conf;
    for (const unit of [COROSYNC, PACEMAKER, SBD, QDEVICE])
      if (machine.enabled.has(unit)) machine.active.add(unit);
    const nodes = namesIn(conf).map((uname) => element('node', { id: uname, uname }));
    this.edit(machine, (present) =>
      withConfiguration(present, element('configuration', {}, [element('nodes', {}, nodes)])),
    );
  }

  stop(machine: Machine): void {
    for (const unit of [COROSYNC, PACEMAKER, SBD, QDEVICE]) machine.active.delete(unit);
  }

  reload(): void {
    for (const machine of this.#running()) {
      const conf = textOf(machine, COROSYNC_CONF);
      const witnessIn = (text: string): string | undefined => /host: (\S+)/.exec(text)?.[1];
      const isUnsafe = machine.active.has(SBD) && conf.includes('two_node');
      this.#forbid(
        isUnsafe || witnessIn(conf) !== witnessIn(machine.loaded),
        machine,
        'reloads what needs a restart',
      );
      machine.loaded = conf;
    }
  }

  /** While Pacemaker runs, all members get the change. */
  edit(machine: Machine, change: (cib: XmlElement) => XmlElement): void {
    const text = toXml(change(parseCib(textOf(machine, PACEMAKER_CIB))));
    for (const one of machine.active.has(PACEMAKER) ? this.#running() : [machine])
      put(one, PACEMAKER_CIB, text);
  }

  cibadmin(machine: Machine, args: readonly string[]): void {
    const value = args.at(-1) ?? '';
    if (args.includes('--modify'))
      return this.edit(machine, (cib) => withConfiguration(cib, parseCib(textOf(machine, value))));
    const id = args.includes('--xml-text') ? parseCib(value).attributes['id'] : undefined;
    const isDeleted =
      id === undefined ? matching(value) : ({ attributes }: XmlElement) => attributes['id'] === id;
    this.edit(machine, (cib) => without(cib, isDeleted));
  }

  /** What `crm_mon` prints. Each group runs at home, unless it is to be stopped. */
  monitor(machine: Machine): string {
    const online = this.#running().map((one) => configOf(one)?.nodeName);
    const cib = parseCib(textOf(machine, PACEMAKER_CIB));
    const nodes = namesIn(machine.loaded).map((name) =>
      element('node', { name, online: String(online.includes(name)), unclean: 'false' }),
    );
    const groups = findAll(cib, ({ tag }) => tag === 'group').map((group) => {
      const { id = '' } = group.attributes;
      const role = group.children.some(({ tag }) => tag === 'meta_attributes') ? 'Stopped' : 'Started';
      const resource = element('resource', { role }, [element('node', { name: id.replace('vmcl-', '') })]);
      return element('group', { id }, [resource, resource]);
    });
    return toXml(element('pacemaker-result', {}, [...nodes, ...groups]));
  }

  /** Returns the reason if the command fails. */
  vmcl(machine: Machine, [command, ...args]: readonly string[]): string | undefined {
    if (command === 'ha') return this.#pauseOrResume(machine, args);
    if (command === 'catch-up') {
      const silent = args.find((name) => this.#peer(machine, name) === undefined);
      machine.knowsVms ||= silent === undefined && args.some((name) => this.#peer(machine, name)?.knowsVms);
      return silent && `${silent} does not answer.`;
    }
    if (command === 'forget-disk')
      this.#forbid(this.#peer(machine, args[0] ?? '') !== undefined, machine, 'forgets the disk of a member');
    return undefined;
  }

  #pauseOrResume(machine: Machine, [verb, ...flags]: readonly string[]): string | undefined {
    const names = Object.keys(configOf(machine)?.dispatch?.hosts ?? {});
    const named = flags.filter((word) => !word.startsWith('--'));
    const refused =
      named.find((name) => !names.includes(name)) ??
      names.find((name) => this.#peer(machine, name) === undefined && !named.includes(name));
    if (refused !== undefined) return `${refused} cannot take part.`;
    const hosts = names.flatMap((name) => this.#peer(machine, name) ?? []);
    for (const host of hosts) {
      if (verb === 'pause') {
        put(host, PAUSE, '{}');
        this.stop(host);
      } else if (host.files.has(PAUSE)) {
        this.#forbid(namesIn(textOf(host, COROSYNC_CONF)).join() !== names.join(), host, 'has other members');
        this.#forbid(
          !textOf(host, PACEMAKER_CIB).includes('minime-document-policy'),
          host,
          'has no settings',
        );
        this.start(host);
        host.files.delete(PAUSE);
      }
    }
    return verb === 'resume' && hosts.some(({ active }) => !active.has(PACEMAKER))
      ? 'One is missing.'
      : undefined;
  }
}

export const withConfiguration = (cib: XmlElement, configuration: XmlElement): XmlElement =>
  merged(cib, element('cib', {}, [configuration]));
