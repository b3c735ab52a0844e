import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { clientsIn, obstacleOfHosts, obstacleOfWitness } from './witnessGuard.ts';
import { updateWitness } from './witnessUpdate.ts';

/** Prints what `corosync-qnetd-tool -l` does. Each entry is the membership that one host reports. */
const listing = (cluster: string, ...memberships: string[]): string =>
  `Cluster "${cluster}":\n    Algorithm:\t\tLMS\n    Tie-breaker:\tNode with lowest node ID\n${memberships
    .map(
      (members, at) =>
        `    Node ID ${at + 1}:\n        Client address:\t\t::ffff:10.0.0.1:5920\n        Configured node list:\t1, 2\n` +
        `        Membership node list:\t${members}\n        Vote:\t\t\tACK (ACK)\n`,
    )
    .join('')}`;
const whole = listing('prod', '1, 2', '1, 2');

describe('what the witness knows', () => {
  const judge = (text: string, ...processes: string[]) =>
    obstacleOfWitness('w', { clients: clientsIn(text), processes })?.message;

  it('lets it be updated if all its clusters are whole, or if it serves none', () => {
    expect(judge(whole + listing('test', '1, 2', '1, 2'), 'corosync-qnetd', 'qemu-ga')).toBeUndefined();
    expect(judge('')).toBeUndefined();
  });

  it('refuses while a host of any cluster is without its partner', () => {
    expect(judge(whole + listing('test', '1'))).toBe('The cluster test needs the vote of w now.');
    expect(judge(listing('prod', '1', '2'))).toContain('prod needs the vote');
    expect(judge('Cluster "new":\n    Node ID 1:\n        Client address:\t10.0.0.1:1\n')).toContain(
      'new needs',
    );
  });

  it('refuses a machine that also runs VMs or serves storage', () => {
    expect(judge(whole, 'qemu-system-x86')).toContain('also runs VMs');
    expect(judge(whole, 'nfsd')).toContain('also is an NFS server');
  });
});

describe('what the hosts report', () => {
  const members = (isUp = true) => [
    { name: 'a', online: true },
    { name: 'b', online: isUp },
  ];
  const report = (cluster = {}, policy = {}) => ({
    cluster: { engine: 'running', quorate: true, members: members(), ...cluster },
    policy: { maintenance: {}, ...policy },
  });
  const judge = (ofB) =>
    obstacleOfHosts(['a', 'b'], new Map([['a', report()], ...(ofB ? [['b', ofB]] : [])]))?.cause;

  it('lets the witness go only while both hosts are up and in service', () => {
    expect(judge(report())).toBeUndefined();
    expect(judge(undefined)).toBe('b is not connected.');
    expect(judge(report({ members: members(false) }))).toContain('does not see both hosts');
    expect(judge(report({ leaving: {} }))).toContain('does not see both hosts');
    expect(judge(report({ pause: {} }))).toContain('is paused');
    expect(judge(report({}, { maintenance: { b: {} } }))).toBe('b is in maintenance.');
    expect(judge(report({}, { update: { state: 'running' } }))).toContain('An update of the hosts');
  });
});

describe('the update of a witness', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  /** `changes` alters the witness once it has installed. The lab updates a real one. */
  async function update(changes: object = {}) {
    const state = {
      updates: [{ name: 'linux-image-amd64' }],
      boot: 1,
      listing: whole,
      outcome: 'none',
      isAway: false,
    };
    const faults = { reboots: true, returns: true };
    const done: string[] = [];
    const answer = async <T>(value: T): Promise<T> => {
      if (state.isAway) throw new MinimeError({ kind: 'unreachable', message: 'w does not answer.' });
      return value;
    };
    const packages = {
      refresh: () => answer(undefined),
      pending: () =>
        answer({
          updates: state.updates,
          needsReboot: state.outcome === 'done',
          isUnfinished: false,
          obstacles: [],
        }),
      installation: () => answer({ state: state.outcome }),
      async install() {
        done.push('install');
        state.outcome = 'running';
        setTimeout(() => Object.assign(state, { updates: [], outcome: 'done' }, changes), 30_000);
      },
      async reboot() {
        done.push('reboot');
        const { reboots, returns } = { ...faults, ...changes };
        state.isAway = reboots;
        if (reboots && returns) setTimeout(() => Object.assign(state, { boot: 2, isAway: false }), 60_000);
      },
    };
    const witness = {
      ...{ address: 'w', packages, bootId: () => answer(`${state.boot}`) },
      work: () => answer({ clients: clientsIn(state.listing), processes: [] }),
    };
    const order = { witness, clusterName: 'prod', obstacle: () => undefined, isVoteReported: () => true };
    const ended = updateWitness(order, { signal: new AbortController().signal, step: () => undefined }).then(
      () => 'done',
      (error: Error) => error.message,
    );
    await vi.runAllTimersAsync();
    return [...done, await ended];
  }

  it('installs, reboots, and ends when the witness votes again', async () => {
    expect(await update()).toEqual(['install', 'reboot', 'done']);
  });

  it('does not reboot if a host has failed during the installation', async () => {
    expect(await update({ listing: listing('prod', '1') })).toEqual([
      'install',
      'The cluster prod needs the vote of w now.',
    ]);
  });

  it.each([
    [{ outcome: 'lost' }, 'has not installed all its updates'],
    [{ updates: [{ name: 'left-out' }] }, 'has not installed all its updates'],
    [{ reboots: false }, 'has not rebooted'],
    [{ returns: false }, 'has not returned'],
    [{ listing: '' }, 'does not vote for both hosts'],
  ])('fails with %j', async (changes, message) => {
    expect((await update(changes)).at(-1)).toContain(message);
  });
});
