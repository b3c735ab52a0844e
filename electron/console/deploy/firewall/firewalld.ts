import { BlockList, isIP } from 'node:net';
import { networkAddresses } from '../facts/hostFacts.ts';
import type { Probe } from '../facts/probe.ts';
import { openingOf, type Rule, type RuleList, rangeOf } from './rules.ts';

const NOT_FOUND = 127;
/** Rich rules have no comment, so this priority is Minime's mark. Being above zero, it lets the admin's rules decide first. */
const PRIORITY = 7790;
const RULE = new RegExp(
  String.raw`^[ \t]*rule priority="${PRIORITY}" family="ipv[46]" source address="(?<source>[\da-f.:]+)" port port="(?<first>\d{1,5})(?:-(?<last>\d{1,5}))?" protocol="(?<protocol>tcp|udp)" accept$`,
  'gm',
);

interface Zone {
  name: string;
  interfaces: string[];
  sources: string[];
  rules: Rule[];
}

/**
 * Empty if firewalld is not installed. Its two lists are changed one by one: a reload would discard the rules that the
 * admin has not made permanent.
 */
export async function firewalldLists(probe: Probe): Promise<RuleList[]> {
  const state = await probe.exec('firewall-cmd', '--state');
  if (state.code === NOT_FOUND) return [];
  const permanent = { id: 'firewalld-permanent', title: 'the permanent rules of firewalld' };
  if (state.stdout.trim() !== 'running') {
    const offline = through('firewall-offline-cmd');
    const zones = [...new Set((await offline.read(probe)).flatMap(({ zone }) => zone ?? []))];
    const rulesFor: RuleList['rulesFor'] = (opening) =>
      zones.map((zone) => ({ ...opening, zone, isOurs: true }));
    return [{ ...permanent, ...offline, isActive: false, rulesFor }];
  }
  const [zones, defaults, addresses] = await Promise.all([
    probe.output('firewall-cmd', '--get-active-zones').then(zonesIn),
    probe.output('firewall-cmd', '--get-default-zone').then(zonesIn),
    networkAddresses(probe),
  ]);
  const rulesFor: RuleList['rulesFor'] = (opening, target) => {
    const device = addresses.find(({ address }) => address === target)?.interface ?? '';
    const bound = zones.filter(({ interfaces }) => interfaces.some((name) => isDevice(name, device)));
    const bySource = zones.filter(({ sources }) => sources.some((one) => mayHold(one, opening.source)));
    const names = [...bySource, ...(bound.length > 0 ? bound : defaults)].map(({ name }) => name);
    return [...new Set(names)].map((zone) => ({ ...opening, zone, isOurs: true }));
  };
  return [
    { ...permanent, ...through('firewall-cmd', '--permanent'), isActive: true, rulesFor },
    { id: 'firewalld', title: 'firewalld', ...through('firewall-cmd'), isActive: true, rulesFor },
  ];
}

const through = (...tool: readonly string[]): Pick<RuleList, 'read' | 'commands'> => ({
  read: async (probe) =>
    zonesIn(await probe.output(...tool, '--list-all-zones')).flatMap(({ rules }) => rules),
  commands: (change, rules) =>
    [...new Set(rules.map(({ zone }) => zone))].map((zone) =>
      [
        `${tool.join(' ')} --zone=${zone}`,
        ...rules
          .filter((rule) => rule.zone === zone)
          .map((rule) => `--${change}-rich-rule='${textOf(rule)}'`),
      ].join(' \\\n  '),
    ),
});

const textOf = (rule: Rule): string =>
  `rule priority="${PRIORITY}" family="ipv${isIP(rule.source)}" source address="${rule.source}" port port="${rangeOf(rule, '-')}" protocol="${rule.protocol}" accept`;

/** Each zone begins with its name, and all else is indented. */
function zonesIn(text: string): Zone[] {
  return text.split(/^(?=\S)/m).flatMap((block) => {
    const name = /^[\p{L}\p{N}_/+-]+/u.exec(block)?.[0];
    if (name === undefined) return [];
    const words = (key: string): string[] =>
      new RegExp(`^ +${key}:(.*)`, 'm').exec(block)?.[1]?.match(/\S+/g) ?? [];
    const rules = [...block.matchAll(RULE)].map(({ groups = {} }) => ({
      ...openingOf(groups),
      zone: name,
      isOurs: true,
    }));
    return { name, interfaces: words('interfaces'), sources: words('sources'), rules };
  });
}

/** `eth+` stands for all that begin so. */
const isDevice = (name: string, device: string): boolean =>
  /[+*]$/.test(name) ? device.startsWith(name.slice(0, -1)) : name === device;

/** A source that is a MAC address or an ipset may hold any address. */
function mayHold(source: string, address: string): boolean {
  const [network = '', length] = source.split('/');
  const version = isIP(network);
  if (version === 0) return true;
  if (version !== isIP(address)) return false;
  const [family, bits] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const prefix = Number(length ?? bits);
  // A mask, such as 255.255.0.0.
  if (!Number.isInteger(prefix) || prefix < 0 || prefix > bits) return true;
  const list = new BlockList();
  list.addSubnet(network, prefix, family);
  return list.check(address, family);
}
