import { describe, expect, it } from 'vitest';
import { durationOf } from '../../../contract/cluster/failover.ts';
import type { Incident, IncidentVm } from '../../../health/problems/incidents.ts';
import type { UnfencedHost } from '../../../health/site/failovers.ts';
import { fencingProgress, needsConfirmation } from './fencing.ts';
import {
  incidentFacts,
  incidentTitle,
  nextWords,
  placesText,
  tookText,
  waitingWords,
} from './incidentWords.ts';

describe('fencing', () => {
  const at = (seconds: number, lostAt?: number) =>
    fencingProgress(lostAt === undefined ? {} : { lostAt }, {
      expectedS: 12,
      seenAt: 10_000,
      now: seconds * 1000,
    });

  it("is timed from the failure, or from when the console first showed it if the host's clock is ahead", () => {
    expect(at(16, 6000)).toEqual({ elapsedS: 10, isOverdue: false });
    expect(at(16)).toEqual({ elapsedS: 6, isOverdue: false });
    expect(at(16, 900_000)).toEqual({ elapsedS: 6, isOverdue: false });
    expect(at(34)).toEqual({ elapsedS: 24, isOverdue: true });
  });

  it.each<[UnfencedHost['fencing'], boolean, boolean]>([
    ['under-way', false, false],
    ['under-way', true, true],
    ['failed', false, true],
    ['left', false, true],
    ['awaited', false, true],
    ['runs-on', true, false],
    ['alive', true, false],
    ['unproved', false, true],
  ])('asks for the word of the admin only if it is of use: %s, overdue %s', (fencing, isOverdue, wanted) => {
    expect(needsConfirmation({ name: 'n3', fencing }, isOverdue)).toBe(wanted);
    expect(waitingWords({ name: 'n3', fencing }, isOverdue).title).toContain('n3');
  });
});

describe('the words of an incident', () => {
  const vm = (state: IncidentVm['state']): IncidentVm => ({
    ...{ uuid: state, name: state, home: 'n3', state, reasons: [], holder: null },
  });
  const incident = (more: Partial<Incident>): Incident => ({
    ...{ key: 'k', hosts: ['n3'], absent: ['n3'], stage: 'over', unfenced: null, failover: null, vms: [] },
    ...more,
  });
  const plain = { quorate: true, movesHomeAutomatically: false };

  it('count running VMs, without those that need not run', () => {
    const vms = [vm('home'), vm('away'), vm('waiting'), vm('ruled'), vm('off')];
    expect(incidentTitle(incident({ stage: 'restarting', vms }), 0)).toBe(
      'n3 failed. Restarting its VMs: 2 of 3 running',
    );
  });

  it('name the VMs that moved, by the host that runs them', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
    const moved = names.map((name) => ({ ...vm('away'), name, on: 'n10' }));
    const vms = [...moved, { ...vm('away'), name: 'h', on: 'n2' }, vm('home'), vm('down')];
    expect(placesText(incident({ vms }))).toBe('Running on n2: h. Running on n10: a, b, c, d, e and 2 more.');
    expect(placesText(incident({ vms: [vm('down')] }))).toBe('');
  });

  it('give the duration that the history has, unless a later failover has started the last VM', () => {
    const times = { lastSeen: 1000, detected: 8000, begun: 9000, ended: 18_800 };
    const failover = { ...times, details: { vms: [], times } } as Incident['failover'];
    const last = (vms: IncidentVm[]) => incidentFacts(incident({ failover, vms }), 60_000).at(-1)?.text;
    const upAt = (...moments: number[]) => moments.map((since) => ({ ...vm('away'), since }));
    expect(durationOf(failover)).toBe(17_800);
    expect(last(upAt(17_000))).toMatch(/^Down for at most 17\.8 s/);
    expect(last([])).toBe('Took 17.8 s');
    expect(last(upAt(17_000, 41_000))).toMatch(/^Down for at most 40\.0 s/);
    expect(last([...upAt(17_000), vm('down')])).toBe('Down for 59 s so far');
  });

  it('say that a host ran no VMs only if its record has none', () => {
    const facts = (vms: object[]) =>
      incidentFacts(incident({ failover: { details: { vms } } as Incident['failover'] }), 0);
    expect(facts([])).toMatchObject([{ text: 'It ran no VMs' }]);
    expect(facts([{ name: 'web' }])).toEqual([]);
  });

  it('do not ask why a host failed in a drill', () => {
    const failover = { drill: true } as Incident['failover'];
    expect(nextWords(incident({ failover }), plain)).toMatch(/^Next: switch n3 on/);
  });

  it('give a long duration in minutes', () => {
    expect([39_200, 178_000].map(tookText)).toEqual(['39 s', '2 min 58 s']);
  });

  it('say what comes next, and nothing once all is done', () => {
    expect(nextWords(incident({ vms: [vm('away')] }), plain)).toMatch(
      /find out why n3 failed.*until you move/,
    );
    expect(nextWords(incident({ absent: [], vms: [vm('away')] }), plain)).toMatch(/^n3 is back/);
    expect(nextWords(incident({ absent: [], vms: [vm('down')] }), plain)).toBe('');
    expect(nextWords(incident({ stage: 'gone' }), { ...plain, quorate: false })).toMatch(/no quorum/);
  });
});
