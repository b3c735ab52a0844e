import { expect, it, vi } from 'vitest';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { shrink } from './shrink.ts';

/** The message with which it ends. Any command after its checks cancels it. */
async function shrinkToN1(
  quorate: string[],
  agent = 'active',
  {
    code = 0,
    copiesCode = 0,
    silent = '',
    stderr = [code, copiesCode].includes(2) ? "error: unknown command 'keep'\n" : 'No space left.\n',
    finding = vi.fn<() => void>(),
  } = {},
) {
  const { design, hosts } = deployedCluster(specOf(3));
  const abort = new AbortController();
  for (const host of hosts)
    host.answer = (argv) => {
      if (argv[0] === 'corosync-quorumtool')
        return quorate.includes(host.label)
          ? { stdout: 'Nodes: 2\nQuorate:          Yes\n' }
          : { code: 2, stdout: 'Nodes: 1\nQuorate:          No\n' };
      if (argv.join(' ') === 'systemctl is-active minime-agent.service') return { stdout: `${agent}\n` };
      if (argv[1] === 'keep-vmware-state') return { code, stderr };
      if (argv[1] === 'keep-copies') return { code: copiesCode, stdout: silent, stderr };
      abort.abort();
      return undefined;
    };
  const members = hosts.map(({ label }) => ({ nodeName: label, hostId: label }));
  return await shrink({ clusterId: 'c1', members }, 'n1', {
    hosts: new Map(hosts.map((host) => [host.label, host])),
    resources: design.resources,
    signal: abort.signal,
    reporter: { step: () => undefined, finding },
  }).catch((error: Error) => (abort.signal.aborted ? 'it began' : error.message));
}

it('refuses to keep a host that is cut off from the others', async () => {
  expect(await shrinkToN1(['n2', 'n3'])).toBe('n1 cannot continue alone: it has no quorum, and n2 has.');
});

it('without any quorum, keeps only a host that has heard from all others', async () => {
  expect(await shrinkToN1([], 'active', { silent: 'n3\n' })).toContain('n3 does not answer it');
  expect(await shrinkToN1([])).toBe('it began');
  expect(await shrinkToN1([], 'inactive', { silent: 'n2\nn3\n' })).toBe('it began');
});

it.each([
  [1, 'active', 'could not fetch'],
  [5, 'active', 'could not fetch'],
  [2, 'active', 'it began'],
  [1, 'inactive', 'it began'],
])(
  'if fetching the record of copies ends with %i, and the other agents are %s: %s',
  async (copiesCode, agent, end) => {
    for (const quorate of [[], ['n1', 'n2', 'n3']])
      expect(await shrinkToN1(quorate, agent, { copiesCode })).toContain(end);
  },
);

it('keeps a host with quorum, and continues an attempt that was cut short', async () => {
  expect(await shrinkToN1(['n1', 'n2', 'n3'])).toBe('it began');
  expect(await shrinkToN1(['n2', 'n3'], 'inactive')).toBe('it began');
});

it.each([
  [0, 0],
  [1, 1],
  [2, 0],
  [5, 1],
])('goes on if fetching the state of VMware ends with %i, with %i warnings', async (code, warnings) => {
  const finding = vi.fn<() => void>();
  expect(await shrinkToN1(['n1', 'n2', 'n3'], 'active', { code, finding })).toBe('it began');
  expect(finding).toHaveBeenCalledTimes(warnings);
});

it('does not take an invalid configuration for an old release', async () => {
  const stderr = 'The configuration of this host is invalid.\n';
  expect(await shrinkToN1(['n1', 'n2', 'n3'], 'active', { copiesCode: 2, stderr })).toContain(
    'could not fetch',
  );
});
