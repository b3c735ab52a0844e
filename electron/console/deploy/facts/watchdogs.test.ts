import { expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { probeOf } from './probe.ts';
import { watchdogsOf } from './watchdogs.ts';

it.each([
  ['Software Watchdog', 'softdog'],
  ['iTCO_wdt', null],
  ['', null],
])('a watchdog that exists already and calls itself "%s" needs the driver %s', async (identity, driver) => {
  const host = new ScriptedHost('n1');
  host.answer = (argv) => ({ stdout: argv[0] === 'find' ? '/dev/watchdog\n' : `${identity}\n1\n600\n` });
  expect(await watchdogsOf(probeOf(host))).toEqual({ devices: ['/dev/watchdog'], driver });
});
