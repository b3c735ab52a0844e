import { describe, expect, it } from 'vitest';
import type { FencingChoice } from '../../../../../src/contract/deployment/deployment.ts';
import { ScriptedHost } from '../../testing/scriptedHost.ts';
import { specOf } from '../../testing/specs.ts';
import { inspect } from '../inspection.ts';

/** A host whose apt offers these packages besides those of the engine. A `+` marks installed ones. */
function hostWith(...fencePackages: string[]): ScriptedHost {
  const host = new ScriptedHost('n1');
  host.files.set('/etc/os-release', { content: Buffer.from('ID=debian\nVERSION_ID="13"\n'), mode: '0644' });
  const engine = ['corosync', 'pacemaker', 'pacemaker-cli-utils', 'sbd', 'nodejs', 'openssh-server'];
  const tools = ['resource-agents', 'psmisc', 'xfsprogs', 'qemu-utils', 'perl', 'iputils-ping'];
  const offered = new Map([
    ...[...engine, ...tools].map((name) => [name, false] as const),
    ...fencePackages.map((name) => [name.replace('+', ''), name.startsWith('+')] as const),
  ]);
  host.answer = (argv) => {
    if (argv[0] === 'apt-cache') {
      const names = argv.slice(2).filter((name) => offered.has(name));
      const policy = (name: string) =>
        `${name}:\n  Installed: ${offered.get(name) === true ? '1' : '(none)'}\n  Candidate: 1\n`;
      return { stdout: names.map(policy).join('') };
    }
    if (argv.includes('--simulate')) {
      const names = argv.slice(argv.indexOf('--') + 1);
      return { stdout: names.map((name) => `Inst ${name} (1)\n`).join('') };
    }
    if (argv.at(-1)?.startsWith('fence_') === true) return { code: 127 };
    if (argv[0] === 'lsblk') return { stdout: '{"blockdevices":[]}' };
    return argv[0] === 'cibadmin' || argv[0] === 'dpkg-query' ? { code: 1 } : undefined;
  };
  return host;
}

async function packagesOf(host: ScriptedHost, fencing?: FencingChoice) {
  const spec = specOf(3, fencing === undefined ? {} : { fencing });
  const node = { name: 'n1', hostId: 'id-1', remote: host };
  return (await inspect(node, spec, new AbortController().signal)).packages;
}

const by = (agent: string): FencingChoice => ({ method: 'agent', agent, shared: {}, perHost: {} });

it('a host gets the tools for disk images, which QEMU does not need itself', async () => {
  const { wanted, missing } = await packagesOf(hostWith('fence-agents-sbd'));
  expect(wanted).toContain('qemu-utils');
  expect(missing).toContain('qemu-utils');
});

it('takes both halves of the resource agents on Ubuntu, and the whole once on Debian', async () => {
  const agentsOf = async (host: ScriptedHost) =>
    (await packagesOf(host)).missing.filter((name) => name.startsWith('resource-'));
  const halves = ['resource-agents-base', 'resource-agents-extra'];
  expect(await agentsOf(hostWith(...halves))).toEqual(halves);
  expect(await agentsOf(hostWith())).toEqual(['resource-agents']);
});

it('fetches damaged package lists again, and fails if apt still cannot answer', async () => {
  const host = hostWith('fence-agents-sbd');
  const { answer } = host;
  let failures = 1;
  host.answer = (argv, options) =>
    argv[0] === 'apt-cache' && failures-- > 0
      ? { code: 100, stderr: 'E: Problem with MergeList' }
      : answer(argv, options);
  expect((await packagesOf(host)).missing).toContain('corosync');
  failures = 2;
  await expect(packagesOf(host)).rejects.toMatchObject({ info: { cause: 'E: Problem with MergeList' } });
});

describe('the package with the fence agent', () => {
  it.each([
    ['Debian 13, where each agent has its own', ['fence-agents', 'fence-agents-sbd'], 'fence-agents-sbd'],
    [
      'Debian 13 with all those that do not have it',
      ['+fence-agents', 'fence-agents-sbd'],
      'fence-agents-sbd',
    ],
    ['Debian 12, where one has all', ['fence-agents'], 'fence-agents'],
    ['Ubuntu, where two have all', ['fence-agents-base', 'fence-agents-extra'], 'fence-agents-base'],
  ])('is found on %s', async (_, offered, expected) => {
    const { wanted, missing, unavailable } = await packagesOf(hostWith(...offered));
    expect(wanted.filter((name) => name.startsWith('fence-'))).toEqual([expected]);
    expect(missing).toContain(expected);
    expect(unavailable).toEqual([]);
  });

  it('contains the program behind a vendor name, and comes with the tools it calls', async () => {
    const offered = ['fence-agents', 'fence-agents-ipmilan', 'ipmitool'];
    const { wanted } = await packagesOf(hostWith(...offered), by('fence_idrac'));
    expect(wanted).toEqual(expect.arrayContaining(['fence-agents-ipmilan', 'ipmitool']));
    expect(wanted).not.toContain('fence-agents');
  });

  it("is reported by the agent's name if no package contains it", async () => {
    expect((await packagesOf(hostWith())).unavailable).toEqual(['fence_sbd']);
  });
});
