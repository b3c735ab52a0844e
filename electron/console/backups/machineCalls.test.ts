import { expect, it } from 'vitest';
import type { BackupJob } from '../../../src/contract/backups/backup.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { CLUSTER, hostView } from '../testing/clusterViews.ts';
import { createMachineCalls } from './machineCalls.ts';

const place = 'ssh://backup@nas.example/srv/backup';

/**
 * What happens if a machine is to be left that holds the repository `Main`. `survey`: answers which VMs run from it.
 */
async function leave(
  jobs: BackupJob[],
  survey: () => Promise<string[]>,
  problems: Finding[] = [],
): Promise<string[]> {
  const settings = { repositories: [{ name: 'Main', folder: `${place}#${'A'.repeat(68)}` }], jobs };
  const backups = { revision: 1, settings, repositories: [], vms: [], tasks: [], problems };
  const view = hostView('n1', [], { sections: { backups } });
  const call = async (name: string) =>
    name === 'backup.survey' ? { users: await survey() } : { publicKey: 'ssh-ed25519 x' };
  const session = { view: () => view, vmcl: () => ({ call }) };
  const sessions = { views: () => [view], get: () => session } as unknown as Sessions;
  const visited: string[] = [];
  const links = {
    visit: async ({ address }: { address: string }) => void visited.push(address),
  } as unknown as Parameters<typeof createMachineCalls>[0]['links'];
  const calls = createMachineCalls({ sessions, links, program: async () => Buffer.alloc(0) });
  await calls['backups.leaveMachine']({ clusterId: CLUSTER, folder: place });
  return visited;
}

const none = () => Promise.resolve([]);
const job: BackupJob = {
  ...{ name: 'Nightly', repository: 'Main', vms: { kind: 'all', except: [] }, limit: 0, verify: 'no' },
  schedule: { days: [1], times: ['02:00'] },
  retention: { last: 1, days: 0, weeks: 0, months: 0, years: 0 },
};

it('the hosts keep their key for a machine as long as a job or a VM needs its repository', async () => {
  await expect(leave([job], none)).rejects.toThrow(`The backup job Nightly still uses ${place}.`);
  const one = async () => ['6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e'];
  await expect(leave([], one)).rejects.toThrow('still runs from');
  expect(await leave([], none)).toEqual(['nas.example']);
});

it('the hosts keep their key for a machine if it is not known whether a job or a VM needs it', async () => {
  const unreadable: Finding = { id: 'backup-settings-unreadable', severity: 'error', title: 'Too new.' };
  await expect(leave([], none, [unreadable])).rejects.toThrow('n1 cannot read the backup settings');
  const slow = () => Promise.reject(new MinimeError({ kind: 'timeout', message: 'It gave no answer.' }));
  await expect(leave([], slow)).rejects.toThrow('It gave no answer.');
  const refused = () => Promise.reject(new MinimeError({ kind: 'auth-failed', message: 'The key is gone.' }));
  expect(await leave([], refused)).toEqual(['nas.example']);
});

it('no real machine is visited for embedded hosts', async () => {
  const settings = { repositories: [], jobs: [] };
  const backups = { revision: 1, settings, repositories: [], vms: [], tasks: [], problems: [] };
  const view = hostView('n1', [], { sections: { backups } });
  view.entry.embedded = true;
  const session = { view: () => view, vmcl: () => ({ call: async () => ({ users: [] }) }) };
  const sessions = { views: () => [view], get: () => session } as unknown as Sessions;
  const links = { visit: () => Promise.reject(new Error('A machine was visited.')) };
  const calls = createMachineCalls({ sessions, links, program: async () => Buffer.alloc(0) });
  const asked = { clusterId: CLUSTER, machine: { address: 'nas.invalid' }, folder: '/srv/backups' };
  const { folder } = await calls['backups.prepareMachine'](asked);
  expect(folder).toBe('ssh://backup@nas.invalid/srv/backups');
  expect(await calls['backups.leaveMachine']({ clusterId: CLUSTER, folder })).toEqual({});
});

const ed25519 = 'AAAAC3NzaC1lZDI1NTE5'.padEnd(68, 'A');
const ecdsa = 'E'.repeat(140);

it.each([
  ['0', ed25519],
  ['1', ecdsa],
])('a machine is known by a host key that the hosts can check (FIPS mode: %s)', async (flag, key) => {
  const says = async (stdout: string) => ({ code: 0, stdout, stderr: '' });
  const view = hostView('n1', []);
  // The place is complete when the hosts are asked for its keys.
  const call = (_: string, { folder }: { folder: string }) =>
    Promise.reject(new MinimeError({ kind: 'cancelled', message: folder }));
  const session = {
    view: () => view,
    vmcl: () => ({ call }),
    remote: () => ({ exec: () => says(`${flag}\n`) }),
  };
  const sessions = { views: () => [view], get: () => session } as unknown as Sessions;
  const remote = { exec: () => says(`ecdsa-sha2-nistp256 ${ecdsa} root@nas\n`) };
  const visited = {
    remote,
    user: 'backup',
    hostname: 'nas.example',
    port: 22,
    hostKey: Buffer.from(ed25519, 'base64'),
  };
  const links = { visit: (_: unknown, work: (machine: unknown) => unknown) => work(visited) } as never;
  const calls = createMachineCalls({ sessions, links, program: async () => Buffer.alloc(0) });
  const order = { clusterId: CLUSTER, machine: { address: 'nas.example' }, folder: '/srv/backup' };
  await expect(calls['backups.prepareMachine'](order)).rejects.toThrow(`${place}#${key}`);
});
