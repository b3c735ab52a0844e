import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { restoreConflict } from '../restore/diskFiles.ts';

const surveyMs = 10_000;

const sameUuid = (uuid: string, where: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `A VM with the UUID ${uuid} exists already: ${where}.`,
    cause: 'This VM was imported before, or one is a copy of the other.',
    remedy: 'Import it as a copy, with a new UUID and new MAC addresses (vmcl: --as-copy).',
  });

/** Rejects with `conflict` if this host has that name or UUID, or another host that answers has that UUID. */
export async function mustBeNew(host: Host, { uuid, name }: { uuid: string; name: string }): Promise<void> {
  const here = await host.hypervisor.vms();
  const twin = here.find((vm) => vm.uuid === uuid);
  if (twin !== undefined) throw sameUuid(uuid, `${twin.name} on this host`);
  if (here.some((vm) => vm.name === name)) throw restoreConflict(`There is a VM ${name} already.`);
  if ((await host.config()) === undefined) return;
  const { members, localNode } = await host.engine.state();
  const ask = async ({ name: other }: { name: string }): Promise<void> => {
    const survey = await host.peers
      .call(other, 'survey', {}, { timeoutMs: surveyMs })
      .catch((error: unknown) => {
        host.log.info(
          { error: toErrorInfo(error), host: other },
          'cannot ask a host for its VMs before an import',
        );
      });
    if (survey?.defined?.includes(uuid) === true) throw sameUuid(uuid, `on ${other}`);
  };
  await Promise.all(members.filter((member) => member.name !== localNode).map(ask));
}
