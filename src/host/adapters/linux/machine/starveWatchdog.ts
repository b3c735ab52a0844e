import { readdir, readlink } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Runner } from '../../../ports/runner.ts';

/**
 * Suspends SBD's main process, the inquisitor, which alone feeds the watchdog. No other way leaves the reset
 * to the device (sbd-inquisitor.c, sbd-common.c):
 *
 * | the inquisitor | what happens |
 * |---|---|
 * | loses quorum, or gets a poison pill | it reboots the host by software |
 * | is killed | its servants reboot the host by software, since their parent is gone |
 * | is told to end | it disarms the watchdog |
 * | is suspended | the device stays open and unfed. Its servants, systemd and Pacemaker see a living process |
 *
 * When it continues, it finds that it has missed its timeout, and reboots the host by software. A unit of
 * systemd makes it continue, so that the host does not stay without SBD if this program dies.
 */
export async function starveWatchdog(runner: Runner, forS: number): Promise<void> {
  const pid = Number(
    await runner.must(['systemctl', 'show', '--property=MainPID', '--value', 'sbd.service']),
  );
  if (!(pid > 1 && (await holdsWatchdog(pid))))
    throw new MinimeError({
      kind: 'conflict',
      message: 'SBD does not feed a watchdog on this host, so there is nothing to test.',
      cause: pid > 1 ? 'It has no watchdog device open.' : 'It does not run.',
      remedy:
        'See why with journalctl -u sbd. Then reboot the host, which starts SBD with its configured device.',
    });
  // Only the system's own file systems: shared storage may hang.
  await runner.must(['sync', '--file-system', '/', '/var'], { timeoutMs: 60_000 });
  await runner.must([
    ...[
      'systemd-run',
      '--quiet',
      '--collect',
      '--description=Minime: let SBD continue after a watchdog test',
    ],
    ...[`--property=ExecStopPost=/bin/kill -CONT ${pid}`, 'sleep', String(forS)],
  ]);
  process.kill(pid, 'SIGSTOP');
}

async function holdsWatchdog(pid: number): Promise<boolean> {
  const folder = `/proc/${pid}/fd`;
  // A descriptor may be closed meanwhile.
  const files = (await readdir(folder)).map((name) => readlink(`${folder}/${name}`).catch(() => ''));
  return (await Promise.all(files)).some((file) => /^\/dev\/watchdog\d*$/.test(file));
}
