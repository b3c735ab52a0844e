import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { kvmCopyId, type NamedVm } from '../../copies/entry.ts';
import { locateCopies } from '../../copies/locate.ts';
import { readEntry } from '../../copies/majority.ts';
import { withOrder } from '../../copies/order.ts';
import { mustAllBeOff } from '../../copies/replaceable.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { withCopyMark } from '../../linux/libvirt/definitions/copyMark.ts';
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
  await mustNotRun(host, { uuid, name });
}

/** If the cluster knows other copies of this UUID, such as the VM that the files were taken from, they become outdated. */
export async function defineImported(host: Host, vm: NamedVm, xml: string): Promise<void> {
  const define = (text: string): Promise<void> =>
    host.hypervisor.define(vm.uuid, { xml: text, tpm: [] }, { isRestore: true });
  const { copies, off } = await locateCopies(host, vm.uuid);
  if (copies.length + off.length === 0 && (await readEntry(host, vm)) === undefined) return await define(xml);
  const self = await nodeNameOf(host);
  await withOrder(host, vm, 'VM import', (order) =>
    order.switchTo({
      to: { id: kvmCopyId(order.mark), host: self },
      make: async () => {
        await mustNotRun(host, vm);
        await define(withCopyMark(xml, order.mark));
      },
    }),
  );
}

/** Most imports are of VMs that the cluster never had, so a silent host is no obstacle. */
async function mustNotRun(host: Host, vm: NamedVm): Promise<void> {
  const found = await locateCopies(host, vm.uuid, { hurried: true });
  const remedy = 'Shut it down there, or import it as a copy (vmcl: --as-copy).';
  mustAllBeOff(vm, await nodeNameOf(host), { ...found, silent: [] }, 'it is not imported', remedy);
}
