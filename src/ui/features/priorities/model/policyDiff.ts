import type { FailoverSettings, Policy, Thresholds, VmRule } from '../../../../contract/cluster/policy.ts';
import { formatBytes } from '../../../../util/words.ts';
import { formatPercent } from '../../../components/format.ts';
import { texts } from '../texts/changes.ts';
import { texts as common } from '../texts/common.ts';
import { type DiffLine, orderDiff } from './orderDiff.ts';

/**
 * The differences in words: "web-1: Normal, place 14 → First, place 2". Pure. `moved`: VMs that are known to
 * have been moved by hand.
 */
export function policyDiff(
  before: Policy,
  after: Policy,
  nameOf: (uuid: string) => string,
  moved: ReadonlySet<string> = new Set(),
): DiffLine[] {
  return [
    ...orderDiff(before, after, nameOf, moved),
    ...vmRuleLines(before, after, nameOf),
    ...groupLines(before, after, nameOf),
    ...thresholdLines(before, after),
    ...failoverLines(before.failover, after.failover),
  ];
}

function vmRuleLines(before: Policy, after: Policy, nameOf: (uuid: string) => string): DiffLine[] {
  const words: { [K in keyof Required<VmRule>]: (rule: VmRule) => string } = {
    restart: ({ restart = 'restart' }) => common.restart[restart],
    whenHung: ({ whenHung }) => (whenHung === undefined ? texts.rules.reportsHang : texts.rules.restartsHang),
    allowedHosts: ({ allowedHosts }) =>
      allowedHosts === undefined ? texts.rules.allowedAny : texts.rules.allowed(allowedHosts),
    preferredHosts: ({ preferredHosts }) =>
      preferredHosts === undefined
        ? texts.rules.prefersNone
        : texts.rules.prefers(common.preferred(preferredHosts)),
  };
  const uuids = new Set([...Object.keys(before.rules.vms), ...Object.keys(after.rules.vms)]);
  return [...uuids].flatMap((uuid) => {
    const [was, is] = [before.rules.vms[uuid] ?? {}, after.rules.vms[uuid] ?? {}];
    return Object.entries(words).flatMap(([part, word]): DiffLine[] => {
      const [from, to] = [word(was), word(is)];
      if (from === to) return [];
      const text = texts.difference(nameOf(uuid), from, to);
      return [{ part: 'rules', about: `vm/${uuid}/${part}`, text }];
    });
  });
}

function groupLines(before: Policy, after: Policy, nameOf: (uuid: string) => string): DiffLine[] {
  const words = texts.rules;
  const line = (name: string, text: string): DiffLine => ({ part: 'rules', about: `group/${name}`, text });
  const list = (vms: readonly string[]) => vms.map(nameOf).join(', ') || words.noVm;
  const find = (policy: Policy, name: string) => policy.rules.groups.find((group) => group.name === name);
  const names = new Set([...before.rules.groups, ...after.rules.groups].map(({ name }) => name));
  return [...names].flatMap((name) => {
    const [was, is] = [find(before, name), find(after, name)];
    if (is === undefined) return [line(name, words.removed(name))];
    const kindNow = common.groupKinds[is.kind];
    if (was === undefined) return [line(name, words.added(name, kindNow, list(is.vms)))];
    const kind =
      was.kind === is.kind ? [] : [line(name, words.kind(name, common.groupKinds[was.kind], kindNow))];
    const added = is.vms.filter((uuid) => !was.vms.includes(uuid));
    const gone = was.vms.filter((uuid) => !is.vms.includes(uuid));
    return [
      ...kind,
      ...(added.length === 0 ? [] : [line(name, words.also(name, list(added)))]),
      ...(gone.length === 0 ? [] : [line(name, words.noLonger(name, list(gone)))]),
    ];
  });
}

const thresholdFormats: Record<keyof Thresholds, (value: number) => string> = {
  minFreeMemory: formatBytes,
  maxCpuPercent: formatPercent,
};

const thresholdParts = ['minFreeMemory', 'maxCpuPercent'] as const;

function thresholdLines(before: Policy, after: Policy): DiffLine[] {
  const words = texts.thresholds;
  const [was, is] = [before.thresholds, after.thresholds];
  const hosts = [...new Set([...Object.keys(was.hosts), ...Object.keys(is.hosts)])].sort();
  const value = (policy: Policy, host: string, part: keyof Thresholds) => {
    const own = policy.thresholds.hosts[host]?.[part];
    return own === undefined ? words.asCluster : thresholdFormats[part](own);
  };
  const overCpu: DiffLine[] =
    was.overCpu === is.overCpu
      ? []
      : [
          {
            part: 'thresholds',
            about: 'threshold/overCpu',
            text: words.overCpu(common.overCpu[was.overCpu], common.overCpu[is.overCpu]),
          },
        ];
  const lines = thresholdParts.flatMap((part) => {
    const format = thresholdFormats[part];
    const line = (host: string, from: string, to: string): DiffLine[] =>
      from === to
        ? []
        : [
            {
              part: 'thresholds',
              about: `threshold/${host}/${part}`,
              text: host === '' ? words.ofCluster(part, from, to) : words.ofHost(part, host, from, to),
            },
          ];
    return [
      ...line('', format(was.cluster[part]), format(is.cluster[part])),
      ...hosts.flatMap((host) => line(host, value(before, host, part), value(after, host, part))),
    ];
  });
  const from = formatPercent(was.overcommitPercent ?? 0);
  const to = formatPercent(is.overcommitPercent ?? 0);
  const overcommit: DiffLine[] =
    from === to
      ? []
      : [{ part: 'thresholds', about: 'threshold/overcommit', text: words.overcommit(from, to) }];
  return [...lines, ...overCpu, ...overcommit];
}

const settingWords: { [K in keyof FailoverSettings]: (settings: FailoverSettings) => string } = {
  startsPerHost: ({ startsPerHost }) => `${startsPerHost}`,
  startTimeoutS: ({ startTimeoutS }) => texts.seconds(startTimeoutS),
  restartsPerHour: ({ restartsPerHour }) => `${restartsPerHour}`,
  hostShutdown: ({ hostShutdown }) => common.hostShutdown[hostShutdown],
  failback: ({ failback }) => common.failback[failback],
};

const settingKeys = [
  'startsPerHost',
  'startTimeoutS',
  'restartsPerHour',
  'hostShutdown',
  'failback',
] as const;

function failoverLines(was: FailoverSettings, is: FailoverSettings): DiffLine[] {
  return settingKeys.flatMap((key): DiffLine[] => {
    const word = settingWords[key];
    if (was[key] === is[key]) return [];
    return [
      {
        part: 'failover',
        about: `failover/${key}`,
        text: texts.difference(texts.settings[key], word(was), word(is)),
      },
    ];
  });
}
