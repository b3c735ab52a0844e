import { toErrorInfo } from '../../../src/contract/errors.ts';
import type { MigrationTarget } from '../../../src/contract/vm/vmMigration.ts';
import { askMember } from '../clusters/ask.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type NamedVm, VmSteps } from './vmSteps.ts';

interface Vms {
  sessions: Sessions;
  clusterId: string;
  vms: readonly NamedVm[];
}

/** Combines what each host with one of these VMs reports about the other hosts. */
export async function findTargets({ sessions, clusterId, vms }: Vms): Promise<MigrationTarget[]> {
  const refused = new Map<string, MigrationTarget['refused']>();
  const add = (host: string, more: MigrationTarget['refused']): void =>
    void refused.set(host, [...(refused.get(host) ?? []), ...more]);
  await Promise.all(
    [...new Set(vms.map(({ node }) => node))].map(async (node) => {
      const uuids = vms.filter((vm) => vm.node === node).map(({ uuid }) => uuid);
      const { targets } = await askMember(sessions, clusterId, node, 'vm.targets', { uuids });
      for (const target of targets) add(target.host, target.refused);
      const isOnlyOne = vms.every((vm) => vm.node === node);
      if (!isOnlyOne)
        add(
          node,
          uuids.map((uuid) => ({ uuid, reason: 'It runs there already' })),
        );
    }),
  );
  return [...refused]
    .map(([host, reasons]) => ({ host, refused: reasons }))
    .sort((a, b) => a.host.localeCompare(b.host, 'en', { numeric: true }));
}

/** Migrates VMs. Their hosts decide how many are migrated at a time. */
export async function runMigration(
  { sessions, clusterId, vms, to, by }: Vms & { to: string; by: string },
  operation: OperationContext,
): Promise<void> {
  const steps = new VmSteps(vms, operation);
  await Promise.all(
    vms.map(async ({ node, uuid }) => {
      const onProgress = (detail: string) => operation.step(uuid, { detail });
      // No timeout: migrating a large, busy VM takes hours.
      const options = { signal: operation.signal, timeoutMs: undefined, onProgress };
      try {
        await askMember(sessions, clusterId, node, 'vm.migrate', { uuid, to, by }, options);
        steps.ended(uuid);
      } catch (error) {
        steps.ended(uuid, toErrorInfo(error, { host: node }));
      }
    }),
  );
  steps.finish();
}
