import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { must, run } from '../command.ts';
import { Lab } from '../lab.ts';
import { Bmcs } from '../machine/bmc.ts';
import { setsWithSysTime } from '../machine/capabilities.ts';
import { labPassword } from '../names.ts';
import { EsxiSite } from './site.ts';

const name = 'sim';
const cli = (...args: string[]): Promise<string> =>
  must([
    'npm',
    'run',
    '--silent',
    '--prefix',
    join(import.meta.dirname, '../../..'),
    'lab',
    '--',
    '--lab',
    name,
    ...args,
  ]);

afterAll(() => Lab.down(name));

test('a simulated host has its own address in a lab, and a management controller', async () => {
  await Lab.down(name);
  expect(await cli('up', '--hosts', '1', '--esxi', '2')).toMatch(/e2 {2}on {3}10\.\d+\.0\.102/);
  await cli('vm', 'add', 'e1', 'web', '--start', '--autostart');
  const lab = await Lab.attach(name);
  const host = (await EsxiSite.attach(lab)).host('e1');
  const greeting = async (port: number): Promise<string> =>
    (await lab.run('n1', ['timeout', '3', 'bash', '-c', `head -n 1 </dev/tcp/${host.address}/${port}`]))
      .stdout;
  const answersPing = async (): Promise<boolean> =>
    (await run(['busybox', 'ping', '-c', '1', '-W', '2', host.address])).exitCode === 0;
  expect(await greeting(22)).toContain('SSH-2.0');
  expect(await greeting(902)).toContain('220 VMware');
  expect(setsWithSysTime(await host.exec(['cat', '/proc/1/status', '/proc/self/status']))).toEqual([]);
  await host.isolate();
  expect(await answersPing()).toBe(false);
  await host.heal();
  await expect.poll(answersPing).toBe(true);

  const bmcs = await Bmcs.start(lab);
  try {
    const { ip = '', ipport = '' } = bmcs.parameters('e1');
    const login = ['-I', 'lanplus', '-C', '3', '-H', ip, '-p', ipport, '-U', 'admin', '-E', '-N', '5'];
    await must(['ipmitool', ...login, 'chassis', 'power', 'off'], {
      env: { ...process.env, IPMI_PASSWORD: labPassword },
    });
    await expect.poll(() => host.isPowered()).toBe(false);
  } finally {
    await bmcs.stop();
  }
  expect(await answersPing()).toBe(false);
  await cli('boot', 'e1');
  await expect.poll(async () => (await host.vm('web')).on).toBe(true);
  await expect.poll(() => greeting(22)).toContain('SSH-2.0');
});
