import { describe, expect, it } from 'vitest';
import type { Finding } from '../../../../src/contract/finding.ts';
import { stonithTimeoutS, wantedConfiguration } from '../cib/cib.ts';
import { toXml } from '../cib/xml.ts';
import { formatSbdConfig } from '../plan/sbd/sbdConfig.ts';
import { sbdTimes } from '../plan/sbd/sbdTimes.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { checkTimes, judgeDisks, judgeNetwork } from './times.ts';

const told = (findings: Finding[]) =>
  findings.map(({ id, remedy = '', title }) => `${id}: ${title} ${remedy}`);

describe('the shortest times that storage and network allow', () => {
  it.each([
    [8, 5, 'shorter-watchdog-timeout', 'a watchdog timeout of 3 s would do'],
    [8, 3, 'poison-pill-time', 'answers within 8 ms on all hosts'],
    [420, 5, 'poison-pill-time', 'answers within 420 ms'],
    [1250, 5, 'poison-pill-slow', 'Set the watchdog timeout to 13 s'],
  ])(
    'depend on the response time of the disk: %s ms with a watchdog timeout of %s s',
    (ms, watchdogS, id, text) => {
      const [finding = ''] = told(judgeDisks({ host: 'n2', ms }, watchdogS));
      expect(finding).toMatch(new RegExp(`^${id}: `));
      expect(finding).toContain(text);
    },
  );

  it.each([
    [0.3, 3000, 'heartbeat-shorter-token', 'a token timeout of 1000 ms would do'],
    [0.3, 1000, 'heartbeat-time', 'Heartbeats take 1 ms at most'],
    [70, 3000, 'heartbeat-slow', 'Set the token timeout to 3500 ms'],
  ])(
    'depend on the round trip of a heartbeat: %s ms with a token timeout of %s ms',
    (ms, tokenMs, id, text) => {
      const [finding = ''] = told(judgeNetwork({ host: 'n1', ms }, tokenMs));
      expect(finding).toMatch(new RegExp(`^${id}: `));
      expect(finding).toContain(text);
    },
  );

  it('are those of the slowest host, and are not reported if nothing could be measured', async () => {
    const nodes = ['n1', 'n2', 'n3'].map((name, index) => {
      const remote = new ScriptedHost(name);
      remote.answer = (argv) => {
        if (argv[0] === 'ping') return { stdout: 'rtt min/avg/max/mdev = 0.1/0.2/80.5/0.1 ms\n' };
        return index === 0 ? { code: 1, stdout: '900\n' } : { stdout: `${index}000\n900\n` };
      };
      return { name, hostId: name, remote };
    });
    const signal = new AbortController().signal;
    expect(told(await checkTimes(specOf(3), nodes, { watchdogS: 5, isMultipath: false }, signal))).toEqual([
      expect.stringContaining('answers within 2 ms'),
      expect.stringContaining('took 81 ms there and back'),
    ]);
  });
});

describe("SBD's times", () => {
  it('count a host as reset only once it can have noticed that it lost quorum', () => {
    const fencing = { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' } } as const;
    const waitFor = (watchdogS: number, tokenMs: number): string | undefined => {
      const xml = toXml(
        wantedConfiguration(specOf(3, { fencing, tokenMs }), { watchdogS, msgwaitS: 2 * watchdogS }),
      );
      return /name="stonith-watchdog-timeout" value="(\d+s)"/.exec(xml)?.[1];
    };
    expect([waitFor(5, 3000), waitFor(3, 3000), waitFor(3, 1000)]).toEqual(['10s', '8s', '6s']);
    // The fencing timeout must not expire earlier either.
    const slow = { watchdogS: 60, msgwaitS: 120 };
    expect(stonithTimeoutS(specOf(3, { fencing }), slow)).toBeGreaterThan(1.2 * 120);
  });

  const spec = specOf(3);
  const path = '/dev/disk/by-id/sbd';
  const multipath = [{ devices: [{ path, aliases: [], multipath: true }] }] as never;

  it('are longer with multipath, unless the admin chose one', () => {
    expect(sbdTimes(spec, [])).toEqual({ watchdogS: 5, msgwaitS: 10 });
    expect(sbdTimes(spec, multipath)).toEqual({ watchdogS: 15, msgwaitS: 30 });
    const { fencing } = spec;
    if (fencing.method !== 'sbd-disk') throw new Error('it has a poison-pill disk');
    const chosen = { ...spec, fencing: { ...fencing, watchdogS: 3 } };
    expect(sbdTimes(chosen, multipath)).toEqual({ watchdogS: 3, msgwaitS: 6 });
  });

  it('limit the duration of a read if the waiting time is short', () => {
    const { fencing } = spec;
    if (fencing.method === 'agent') throw new Error('it has SBD');
    const names = { nodeName: 'n1', hostname: 'n1' };
    expect(formatSbdConfig(fencing, { watchdogS: 3, msgwaitS: 6 }, names)).toContain('SBD_OPTS="-I 1"');
    expect(formatSbdConfig(fencing, { watchdogS: 5, msgwaitS: 10 }, names)).toContain('SBD_OPTS=""');
  });
});
