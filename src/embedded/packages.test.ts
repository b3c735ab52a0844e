import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Packages } from '../host/ports/packages.ts';
import { checkTrial } from '../host/protection/trials/check.ts';
import { offerUpdates, setPackageFault } from './breakage.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

let site: ThreeHosts;
beforeEach(async () => {
  site = await ThreeHosts.start();
});
afterEach(() => site.cluster.close());

const packages = async (host = 'n3'): Promise<Packages> => (await site.host(host).packages?.()) as Packages;

async function install(id: string, host = 'n3'): Promise<string> {
  const port = await packages(host);
  await site.outcome(port.refresh());
  await port.install(id);
  await site.until(async () => (await port.installation(id)).state !== 'running');
  return (await port.installation(id)).state;
}

test('a host installs what it has fetched, and needs a reboot for a kernel', async () => {
  offerUpdates(site.cluster, 'with-kernel');
  expect((await (await packages()).pending()).updates).toEqual([]);
  const { engineSince, id } = site.cluster.host('n3').boot ?? {};
  expect(await install('1')).toBe('done');
  expect(site.cluster.host('n3').boot?.engineSince).toBeGreaterThan(engineSince ?? 0);
  expect(await (await packages()).pending()).toMatchObject({ updates: [], needsReboot: true });
  await (await packages()).reboot();
  await site.until(async () => {
    const { boot } = site.cluster.host('n3');
    return boot?.booted === true && boot.id !== id;
  });
  expect(await (await packages()).pending()).toMatchObject({ needsReboot: false });
  expect(await (await packages()).installation('1')).toEqual({ state: 'none' });
});

test('a question leaves the installation unfinished, and the next one completes it', async () => {
  offerUpdates(site.cluster, 'without-kernel');
  setPackageFault(site.cluster, 'n3', 'question', true);
  expect(await install('1')).toBe('failed');
  expect(await (await packages()).pending()).toMatchObject({ isUnfinished: true });
  setPackageFault(site.cluster, 'n3', 'question', false);
  expect(await install('2')).toBe('done');
  expect(await (await packages()).pending()).toMatchObject({ isUnfinished: false });
});

test('a broken QEMU starts nothing until a mended one is installed, and what runs goes on', async () => {
  const obstacles = async () =>
    (await site.outcome(checkTrial(site.host('n1'), new AbortController().signal))).obstacles;
  offerUpdates(site.cluster, 'broken-qemu');
  await install('1', 'n1');
  expect(site.runsOn('web')).toBe('n1');
  expect(await obstacles()).toHaveLength(1);
  await expect(site.outcome(site.host('n2').hypervisor.migrate(uuidOf('mail'), 'n1'))).rejects.toMatchObject({
    info: { cause: expect.stringContaining('symbol lookup error') },
  });
  offerUpdates(site.cluster, 'mended-qemu');
  await install('2', 'n1');
  expect(await obstacles()).toEqual([]);
});
