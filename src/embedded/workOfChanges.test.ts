import { Hash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { sectionReaders } from '../host/api/sectionReaders.ts';
import { writeUntilReboot } from '../host/util/atomicFile.ts';
import { watchFolder } from '../host/util/files.ts';
import { readVmList } from '../host/wanted/vmLists.ts';
import { shutDownVm } from './breakage.ts';
import { clusterDescriptionSchema, uuidOf } from './description.ts';
import { EmbeddedCluster } from './embeddedCluster.ts';
import { MemoryFiles } from './files/memoryFiles.ts';
import { VirtualClock } from './testing/virtualClock.ts';
import { labTiming } from './timing.ts';

/* What the benchmark `console` depends on, counted. Work that grows with the cluster for each change makes it take seconds. */

const hosts = Array.from({ length: 16 }, (_, index) => `n${index + 10}`);
const vms = hosts.flatMap((host) =>
  [0, 1, 2, 3, 4, 5].map((number) => ({ name: `${host}-${number}`, host })),
);
const clock = new VirtualClock();
const files = new MemoryFiles(() => clock.now());
const cluster = new EmbeddedCluster({
  description: clusterDescriptionSchema.parse({ hosts: hosts.map((name) => ({ name })), vms }),
  clock,
  timing: labTiming,
  files,
  folder: '/work-of-changes',
  version: '0',
  onEvent: () => undefined,
  onLog: () => undefined,
});
const wait = (seconds: number) => clock.runUntil(clock.elapsed() + seconds * 1000);

function hostOf(name: string) {
  const { boot } = cluster.host(name);
  if (boot === undefined) throw new Error(`${name} is off`);
  return cluster.program(boot).host;
}

/** Of all hosts together. */
async function workOf(act: () => Promise<unknown>) {
  const calls = (['open', 'readFile', 'readdir', 'stat'] as const).map((name) => vi.spyOn(files, name));
  const renames = vi.spyOn(files, 'rename');
  const digests = vi.spyOn(Hash.prototype, 'digest');
  await act();
  const work = {
    calls: calls.flatMap(({ mock }) => mock.results).length,
    writes: renames.mock.calls.length,
    hashes: digests.mock.calls.length,
  };
  vi.restoreAllMocks();
  return work;
}

beforeAll(async () => {
  await cluster.prepare();
  for (const name of hosts) cluster.powerOn(name);
  await wait(15);
  await clock.until(
    Promise.all(vms.map(({ name, host }) => hostOf(host).hypervisor.start(uuidOf(name)))),
    60_000,
  );
  await wait(20);
});
afterAll(() => cluster.close());

test('to read the status of a host again takes no work for each VM of the cluster', async () => {
  const readers = Object.values(sectionReaders(hostOf('n20')));
  const read = () => clock.until(Promise.all(readers.map((reader) => reader())), 5000);
  await read();
  const { calls, hashes } = await workOf(read);
  expect(hashes).toBeLessThan(vms.length / 4);
  expect(calls).toBeLessThan(60);
});

test('a series of changes makes few hosts write, and reaches all in the end', async () => {
  const own = vms.filter(({ host }) => host === 'n20');
  const { calls, writes } = await workOf(async () => {
    for (const { name } of own) {
      shutDownVm(cluster, name);
      await wait(4);
    }
  });
  expect(writes / own.length).toBeLessThan(hosts.length * 0.75);
  expect(calls / own.length).toBeLessThan(200);
  const wantedBy = async (host: string) =>
    (await readVmList(hostOf(host), 'n20')).map(({ wanted }) => wanted);
  await wait(10);
  expect(await wantedBy('n10')).toEqual(own.map(() => false));
  await wait(180);
  expect(await wantedBy('n25')).toEqual(own.map(() => false));
});

test('all hear at once of a VM that they take for off', async () => {
  for (const name of ['n20-0', 'n20-1']) {
    await clock.until(hostOf('n20').hypervisor.start(uuidOf(name)), 60_000);
    await wait(5);
    expect(await readVmList(hostOf('n25'), 'n20')).toContainEqual(
      expect.objectContaining({ name, wanted: true }),
    );
  }
});

test('a watch names the file, so that only its sections are read', async () => {
  const { run } = hostOf('n20').paths;
  const onChange = vi.fn<() => void>();
  watchFolder(run, onChange, () => undefined);
  await writeUntilReboot(join(run, 'cpu.json'), '{}');
  expect(onChange).toHaveBeenLastCalledWith('cpu.json');
});
