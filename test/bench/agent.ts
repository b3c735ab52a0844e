import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../lab/lab.ts';
import { isHealthy } from '../support/goodOrder.ts';
import { LabConsole } from '../support/labConsole.ts';
import { withLabConsole } from '../support/withLabConsole.ts';

const vmCount = 20;
const consoleCount = 3;
const hosts = 3;
const host = 'n1';
const measuredS = 120;

interface Process {
  pid: number;
  parent: number;
  /** CPU seconds, including children that have ended. */
  cpuS: number;
  memoryMb: number;
}

/** Clock ticks per second and pages per MB on Linux x86-64. */
const ticksPerS = 100;
const pagesPerMb = 256;

export async function processesOf(lab: Lab, on = host): Promise<Process[]> {
  const stats = await lab.exec(on, ['sh', '-c', 'cat /proc/[0-9]*/stat 2>/dev/null || true']);
  return stats
    .trim()
    .split('\n')
    .map((line) => {
      // The name, in brackets, can contain any character. The fields after it are those of proc_pid_stat(5),
      // from the third.
      const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
      const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
      return {
        pid: Number.parseInt(line, 10),
        parent: Number(fields[1]),
        cpuS: ticks / ticksPerS,
        memoryMb: Number(fields[21]) / pagesPerMb,
      };
    });
}

/** The main process of a service and all its descendants. */
async function agentOf(lab: Lab, unit = 'minime-agent'): Promise<{ agent: Process; all: Process[] }> {
  const argv = ['systemctl', 'show', '--property=MainPID', '--value', unit];
  const pid = Number((await lab.exec(host, argv)).trim());
  const processes = await processesOf(lab);
  const agent = processes.find((each) => each.pid === pid);
  if (agent === undefined) throw new Error(`${unit} does not run on ${host}.`);
  const all = [agent];
  for (const each of all) all.push(...processes.filter(({ parent }) => parent === each.pid));
  return { agent, all };
}

const sum = (all: readonly Process[], what: 'cpuS' | 'memoryMb'): number =>
  all.reduce((total, each) => total + each[what], 0);

async function addVms(lab: Lab): Promise<void> {
  for (let index = 1; index <= vmCount; index++) {
    const name = `vm${String(index).padStart(2, '0')}`;
    await lab.addVm(host, { name });
    await lab.startVm(host, name);
  }
}

async function measure(lab: Lab, unit?: string) {
  const before = await agentOf(lab, unit);
  await sleep(measuredS * 1000);
  const after = await agentOf(lab, unit);
  return { after, percent: (100 * (sum(after.all, 'cpuS') - sum(before.all, 'cpuS'))) / measuredS };
}

/** CPU and memory on an idle host with 20 running VMs: in a cluster, then as a single host. `BENCH_ONLY=single` skips the first. */
export async function agentBench(): Promise<object> {
  return {
    bench: 'agent',
    ...(process.env.BENCH_ONLY === 'single' ? {} : await inCluster()),
    ...(await alone()),
  };
}

/** With one open console. The agent and its children are all that Minime runs there. */
async function alone(): Promise<object> {
  return await withLabConsole({ name: 'bagent', hosts: 1, deployed: false }, async (console_, lab) => {
    const start = performance.now();
    const { operationId } = await console_.call('deploy.alone', { hostId: console_.hostIds.get(host) ?? '' });
    const { state, error } = await console_.finished(operationId);
    if (state !== 'done') throw new Error(`Minime was not installed: ${error?.message}`);
    const installS = Math.round((performance.now() - start) / 1000);
    await addVms(lab);
    await sleep(60_000);
    const { after, percent } = await measure(lab);
    return {
      single_host_install_s: installS,
      single_host_mb: Math.round(sum(after.all, 'memoryMb')),
      single_host_cpu_percent: Math.round(percent * 100) / 100,
    };
  });
}

/** With three open consoles. */
async function inCluster(): Promise<object> {
  return await withLabConsole({ name: 'bagent', hosts, deployed: true }, async (console_, lab) => {
    await addVms(lab);
    const consoles = [console_];
    try {
      while (consoles.length < consoleCount) {
        const another = await LabConsole.open(lab);
        consoles.push(another);
        await another.addHosts();
      }
      await console_.until('all is quiet', (snapshot) => isHealthy(snapshot, hosts), 400_000);
      await sleep(60_000);
      const [{ after, percent }, heartbeat] = await Promise.all([
        measure(lab),
        measure(lab, 'minime-heartbeat'),
      ]);
      return {
        rss_mb: Math.round(after.agent.memoryMb),
        with_children_mb: Math.round(sum(after.all, 'memoryMb')),
        cpu_percent: Math.round(percent * 10) / 10,
        heartbeat_mb: Math.round(sum(heartbeat.after.all, 'memoryMb')),
        heartbeat_cpu_percent: Math.round(heartbeat.percent * 100) / 100,
        consoles: consoleCount,
        vms: vmCount,
      };
    } finally {
      for (const each of consoles.slice(1)) await each.close();
    }
  });
}
