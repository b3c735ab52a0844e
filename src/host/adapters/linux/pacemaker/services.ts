import { hostPaths } from '../../../../contract/hostPaths.ts';
import { minuteMs } from '../../../../util/units.ts';
import type { Runner } from '../../../ports/runner.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { rm } from '../../../util/files.ts';
import { readIfExists } from '../../../util/filesIfThere.ts';

/* This file stops and starts the services of the cluster engine for a pause. See `ClusterEngine`. */

/** Pacemaker first stops its resources, which may take three minutes. SBD may wait two for its disk. */
const patiently = { timeoutMs: 5 * minuteMs };
/** Pacemaker saves its configuration here after each change. */
const savedCibPath = '/var/lib/pacemaker/cib/cib.xml';
const marks = [hostPaths.engineHeld, hostPaths.engineHeldUntilBoot];

export const isHeld = async (): Promise<boolean> =>
  (await Promise.all(marks.map((path) => readIfExists(path)))).some((text) => text !== undefined);

/** The CIB as Pacemaker has left it. Undefined unless the engine is held. */
export const cibWhileHeld = async (): Promise<string | undefined> =>
  (await isHeld()) ? await readIfExists(savedCibPath) : undefined;

export async function hold(runner: Runner, parts: 'pacemaker' | 'all', isLasting: boolean): Promise<void> {
  await writeAtomically(isLasting ? hostPaths.engineHeld : hostPaths.engineHeldUntilBoot, '');
  await rm(isLasting ? hostPaths.engineHeldUntilBoot : hostPaths.engineHeld, { force: true });
  const isShuttingDown = (await runner.run(['systemctl', 'is-system-running'])).stdout.trim() === 'stopping';
  // In a shutdown, systemd has ordered Pacemaker's stop after that of the unit which runs this program.
  const order = isShuttingDown ? ['--job-mode=ignore-dependencies'] : [];
  await runner.must(['systemctl', 'stop', ...order, 'pacemaker.service'], patiently);
  // SBD stops only as a dependency of Corosync. Without Corosync it would reset the host.
  if (parts === 'all' && !isShuttingDown) await stopMembership(runner);
}

async function stopMembership(runner: Runner): Promise<void> {
  await runner.must(['systemctl', 'stop', 'corosync.service'], patiently);
  // systemctl does not wait for the units that stop with the one it was given.
  const whileSbdStops = 'while [ "$(systemctl is-active sbd.service)" = deactivating ]; do sleep 0.2; done';
  await runner.must(['sh', '-c', whileSbdStops], patiently);
}

/** systemd would wait for 30 minutes, and never kill it: the unit has `SendSIGKILL=no`. */
export async function cutStopShort(runner: Runner): Promise<void> {
  const { stdout } = await runner.run(['systemctl', 'is-active', 'pacemaker.service']);
  if (stdout.trim() === 'deactivating')
    await runner.must(['systemctl', 'kill', '--signal=SIGKILL', 'pacemaker.service']);
}

export async function release(): Promise<void> {
  for (const path of marks) await rm(path, { force: true });
}

export async function start(runner: Runner, parts: 'membership' | 'all'): Promise<void> {
  const hasWitness = (await runner.run(['systemctl', 'is-enabled', 'corosync-qdevice.service'])).code === 0;
  const units = [
    'corosync.service',
    ...(hasWitness ? ['corosync-qdevice.service'] : []),
    ...(parts === 'all' ? ['pacemaker.service'] : []),
  ];
  // systemd refuses to start a unit that has failed several times in quick succession.
  await runner.run(['systemctl', 'reset-failed', ...units, 'sbd.service']);
  await runner.must(['systemctl', 'start', ...units], patiently);
}
