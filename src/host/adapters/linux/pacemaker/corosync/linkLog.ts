import type { EngineEvent } from '../../../../ports/clusterEngine.ts';

/**
 * Corosync immediately logs a link that goes down or comes up: `[KNET  ] link: host: 2 link: 0 is down`
 * (3.1.7). The first link of a host that returns gets no "is up", only `Resetting MTU for link 0 because host 2 joined`.
 */
const patterns = [
  /^(?<time>\d+\.\d+) .*\[KNET *\].*host: (?<node>\d+) link: (?<link>\d+) is (?<state>down|up)$/,
  /^(?<time>\d+\.\d+) .*\[KNET *\].*MTU for link (?<link>\d+) because host (?<node>\d+) joined$/,
];

/**
 * Parses `journalctl --output=short-unix --identifier=corosync`. `nameOf` returns the name of a node. Lines
 * about unknown nodes are left out.
 */
export function parseLinkLog(text: string, nameOf: (nodeId: number) => string | undefined): EngineEvent[] {
  return text.split('\n').flatMap((line): EngineEvent[] => {
    const found = patterns.map((pattern) => pattern.exec(line.trim())).find((match) => match !== null);
    const { time = '', node, link, state } = found?.groups ?? {};
    const [seconds, fraction = ''] = time.split('.');
    const peer = node === undefined ? undefined : nameOf(Number(node));
    if (peer === undefined) return [];
    const at = Number(seconds) * 1000 + Number(fraction.slice(0, 3).padEnd(3, '0'));
    const kind = state === 'down' ? 'link-lost' : 'link-restored';
    return [{ kind, link: Number(link), peer, at }];
  });
}
