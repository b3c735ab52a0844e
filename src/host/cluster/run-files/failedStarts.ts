import { join } from 'node:path';
import { toErrorInfo } from '../../../contract/errors.ts';
import { type Finding, findingSchema } from '../../../contract/finding.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';

// Restored VMs that were to run, and have not since. A file for each, since workers write them and the agent removes them.

const pathOf = (host: Host, uuid: string): string => join(host.paths.run, `not-started-${uuid}.json`);

const noted = async (host: Host): Promise<string[]> =>
  (await namesIn(host.paths.run)).flatMap((name) => /^not-started-([\w-]+)\.json$/.exec(name)?.[1] ?? []);

/** Never rejects: the restore reports the error as well. */
export async function noteFailedStart(
  host: Host,
  vm: { uuid: string; name: string },
  error: unknown,
): Promise<void> {
  const problem: Finding = {
    id: 'restore-not-started',
    severity: 'error',
    title: `${vm.name} did not start after its restore, and is off`,
    cause: toErrorInfo(error).message,
    remedy: 'Fix the cause, then start it. If it is to stay off, acknowledge this.',
  };
  await writeUntilReboot(pathOf(host, vm.uuid), JSON.stringify(problem)).catch((failure: unknown) =>
    host.log.warn({ error: failure }, 'cannot note that a restored VM did not start'),
  );
}

export async function readFailedStarts(host: Host): Promise<Finding[]> {
  const reading = (await noted(host)).map((uuid) => readJsonIfExists(pathOf(host, uuid), findingSchema));
  return (await Promise.all(reading)).flatMap((problem) => problem ?? []);
}

/** Forgets those that run, are gone from this host, or have been replaced by another copy. */
export async function forgetStarted(
  host: Host,
  isOutdated: (vm: VmRecord) => Promise<boolean>,
): Promise<void> {
  for (const uuid of await noted(host)) {
    const vm = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
    if (vm === undefined || isActive(vm.state) || (await isOutdated(vm)))
      await rm(pathOf(host, uuid), { force: true });
  }
}
