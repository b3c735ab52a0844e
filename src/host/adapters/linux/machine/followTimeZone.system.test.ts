import { execFileSync } from 'node:child_process';
import { buildSync } from 'esbuild';
import { expect, it } from 'vitest';

const program = `
import { renameSync, symlinkSync } from 'node:fs';
import { nextDue } from '../../../backup/schedule/schedule.ts';
import { hostTimeZone } from '../../../util/timeZone.ts';
import { followTimeZone } from './followTimeZone.ts';

const due = () => new Date(nextDue({ days: [1, 2, 3, 4, 5, 6, 7], times: ['03:00'] }, Date.UTC(2027, 0, 1)));
const show = () => console.log(hostTimeZone(), due().toISOString());
show();
followTimeZone(10);
// The watch takes a moment to note the first zone, so the zone changes until it is noticed.
let turn = 0;
const timer = setInterval(() => {
  if (hostTimeZone() === 'Australia/Sydney') return show(), clearInterval(timer);
  symlinkSync('../usr/share/zoneinfo/' + (turn++ % 2 ? 'America/Chicago' : 'Australia/Sydney'), '/etc/next');
  renameSync('/etc/next', '/etc/localtime');
}, 200);
`;

it('a schedule follows a change of the time zone without a restart', () => {
  const stdin = { contents: program, resolveDir: import.meta.dirname };
  const input = buildSync({ stdin, bundle: true, platform: 'node', write: false }).outputFiles[0]?.text;
  // An empty /etc, for this process alone.
  const script =
    'mount -t tmpfs none /etc && ln -s /usr/share/zoneinfo/America/Chicago /etc/localtime && exec env -u TZ "$0"';
  const argv = ['--mount', '--propagation=private', 'sh', '-c', script, process.execPath];
  expect(execFileSync('unshare', argv, { input, encoding: 'utf8', timeout: 20_000 })).toBe(
    'America/Chicago 2027-01-01T09:00:00.000Z\nAustralia/Sydney 2027-01-01T16:00:00.000Z\n',
  );
});
