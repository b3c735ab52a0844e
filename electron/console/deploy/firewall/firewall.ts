import type { Probe } from '../facts/probe.ts';
import { firewalldLists } from './firewalld.ts';
import type { Ports, Rule, RuleList } from './rules.ts';
import { ufwLists } from './ufw.ts';

/** A list of rules, with what it held when the host was inspected. */
export type Firewall = RuleList & { rules: Rule[] };

/** The firewalls that Minime can change. Rejects if one is installed and its rules cannot be read. */
export async function firewallsOf(probe: Probe): Promise<Firewall[]> {
  const lists = (await Promise.all([firewalldLists(probe), ufwLists(probe)])).flat();
  return await Promise.all(lists.map(async (list) => ({ ...list, rules: await list.read(probe) })));
}

/** Where QEMU on this host receives a migrating VM. */
export async function migrationPortsOf(probe: Probe): Promise<Ports> {
  const conf = (await probe.text('/etc/libvirt/qemu.conf')) ?? '';
  const setting = (end: string, usual: number): number =>
    Number(
      new RegExp(String.raw`^[ \t]*migration_port_${end}[ \t]*=[ \t]*(\d{1,5})\b`, 'm').exec(conf)?.[1] ??
        usual,
    );
  return { protocol: 'tcp', first: setting('min', 49152), last: setting('max', 49215) };
}
