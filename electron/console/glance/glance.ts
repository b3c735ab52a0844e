import { type HostGlance } from '../../../src/contract/console-api/hostGlance.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { MiB } from '../../../src/util/units.ts';
import { describeDistribution } from '../deploy/facts/osRelease.ts';
import { type RemoteHost } from '../ssh/remoteHost.ts';

/** Its lines of output. Rejects if libvirt is absent or does not answer in time. */
export async function askLibvirt(remote: RemoteHost, command: string, asRoot = true): Promise<string[]> {
  const argv = ['virsh', '--readonly', '--connect', 'qemu:///system', command];
  const answer = await remote.run(argv, { asRoot, timeoutMs: 10_000, maxOutput: 4 * MiB });
  return answer.stdout.split('\n').filter((line) => line !== '');
}

const script = 'cat /etc/os-release /proc/meminfo /proc/stat; sleep 1; head -n 1 /proc/stat';

/** Changes nothing on the host. */
export async function readGlance(remote: RemoteHost, asRoot: boolean): Promise<HostGlance | null> {
  if (!(await remote.run(['uname', '-sn'], { maxOutput: 4096 })).stdout.startsWith('Linux')) return null;
  let problem: string | undefined;
  const [all, running] = await Promise.all(
    ['--all', '--state-running'].map((which) => askLibvirt(remote, `list --name ${which}`, asRoot)),
  ).catch((error: unknown) => {
    const { message, cause = '' } = toErrorInfo(error);
    problem = `${message} ${cause}`.trim().slice(0, 500);
    return [];
  });
  // Afterwards, so that the load is not our own.
  const { stdout } = await remote.run(['sh', '-c', script], { maxOutput: MiB });
  const figure = (name: string): number =>
    Number(new RegExp(`^${name}:? +(\\d{1,15})`, 'm').exec(stdout)?.[1] ?? 0);
  // proc_stat(5): the fourth and fifth figures are idle time. Those after the eighth are counted twice.
  const [before = [], after = []] = [...stdout.matchAll(/^cpu +([\d ]{1,200})/gm)].map(([, ticks = '']) =>
    ticks.split(' ').slice(0, 8).map(Number),
  );
  const spent = after.map((ticks, index) => ticks - (before[index] ?? 0));
  const total = spent.reduce((sum, ticks) => sum + ticks, 0);
  const runs = new Set(running);
  return {
    system: describeDistribution(stdout).prettyName.slice(0, 200),
    bootedAt: 1000 * figure('btime'),
    cpuPercent: total > 0 ? 100 * (1 - ((spent[3] ?? 0) + (spent[4] ?? 0)) / total) : 0,
    memoryTotal: 1024 * figure('MemTotal'),
    memoryFree: 1024 * figure('MemAvailable'),
    problem,
    vms: all && running ? all.map((name) => ({ name, isRunning: runs.has(name) })) : null,
  };
}
