import {
  type HostUpdatePreview,
  mostPackagesListed,
  owesProof,
  type UpdatePreview,
  type UpdateWish,
} from '../../../contract/cluster/update.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { actionsFor } from '../../../contract/vm/vmPower.ts';
import { compareText } from '../../../planner/restartOrder.ts';
import { minuteMs } from '../../../util/units.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { updateRecord } from '../../cluster/policy/updateTurn.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { bringsKernel, type Packages } from '../../ports/packages.ts';
import { decideMoves } from '../migration/decide.ts';
import { moveContextOf } from '../migration/surroundings.ts';
import { clusterObstacle, inMaintenance } from './obstacles.ts';

const answerMs = 10 * minuteMs;
/** The preview of another admin holds the lock of the package lists for some seconds. */
const lockTries = 6;

export async function packagesOf(host: Host): Promise<Packages> {
  if (host.packages !== undefined) return await host.packages();
  throw new MinimeError({ kind: 'unsupported', message: 'This host has no package manager.' });
}

export const activeVms = async (host: Host): Promise<VmRecord[]> =>
  (await host.hypervisor.vms()).filter(({ state }) => isActive(state));

/** Asks all hosts what a run would do to them. `refresh`: they first fetch their package lists. */
export async function previewUpdate(host: Host, wish: UpdateWish, refresh = true): Promise<UpdatePreview> {
  await configOf(host);
  const state = await host.engine.state({ fresh: true });
  const obstacle = clusterObstacle(state);
  if (obstacle !== undefined) return { hosts: [], obstacles: [obstacle] };
  const ask = (name: string): Promise<HostUpdatePreview> =>
    host.peers
      .call(name, 'update.preview', { alwaysReboot: wish.alwaysReboot, refresh }, { timeoutMs: answerMs })
      .catch((error: unknown) => unknownHost(name, silent(name, toErrorInfo(error))));
  const names = state.members.map(({ name }) => name).sort(compareText);
  return {
    hosts: await Promise.all(names.map(ask)),
    obstacles: Object.keys(await readMaintenance(host))
      .filter((name) => names.includes(name))
      .map(inMaintenance),
  };
}

const silent = (name: string, { kind, message }: ErrorInfo): ErrorInfo => ({
  kind,
  host: name,
  message: `${name} does not say which updates it has.`,
  cause: message,
  remedy:
    kind === 'unsupported'
      ? 'Choose "Update host program" on the Overview first.'
      : `Check that ${name} answers: "vmcl peers".`,
});

const unknownHost = (name: string, obstacle: ErrorInfo): HostUpdatePreview => ({
  host: name,
  count: 0,
  packages: [],
  reboot: 'no',
  isSkipped: false,
  vms: [],
  obstacles: [obstacle],
});

/** What a run would do to this host. What fails here is an obstacle. */
export async function previewHost(
  host: Host,
  { alwaysReboot, refresh }: DispatchCallParams<'update.preview'>,
): Promise<HostUpdatePreview> {
  const self = await nodeNameOf(host);
  try {
    const packages = await packagesOf(host);
    if (refresh) await refreshLists(host, packages);
    const { updates, heldBack = [], needsReboot, isUnfinished, obstacles } = await packages.pending();
    const { hosts = [] } = (await updateRecord.read(host.engine)) ?? {};
    const isUnproved = hosts.some((entry) => entry.host === self && owesProof(entry));
    const isSkipped =
      updates.length === 0 && !needsReboot && !isUnfinished && !isUnproved && alwaysReboot !== true;
    const plan = isSkipped ? { vms: [], obstacles: [] } : await planVms(host, self);
    return {
      host: self,
      count: updates.length,
      packages: updates.slice(0, mostPackagesListed),
      ...(heldBack.length > 0 && { heldBack: heldBack.slice(0, mostPackagesListed) }),
      reboot: needsReboot ? 'pending' : bringsKernel(updates) || alwaysReboot === true ? 'expected' : 'no',
      isSkipped,
      ...(isUnproved && { isUnproved }),
      vms: plan.vms,
      obstacles: [...obstacles, ...plan.obstacles].map((obstacle) => ({ ...obstacle, host: self })),
    };
  } catch (error) {
    return unknownHost(self, toErrorInfo(error, { host: self }));
  }
}

async function refreshLists({ clock }: Host, packages: Packages): Promise<void> {
  for (let tried = 1; ; tried++) {
    try {
      return await packages.refresh();
    } catch (error) {
      if (tried === lockTries || toErrorInfo(error).kind !== 'busy') throw error;
      await clock.sleep(5000);
    }
  }
}

async function planVms(host: Host, self: string): Promise<Pick<HostUpdatePreview, 'vms' | 'obstacles'>> {
  const active = await activeVms(host);
  const around = isAlone(await host.config()) ? undefined : await moveContextOf(host);
  const decisions =
    around &&
    decideMoves({ ...around, candidates: active.map((vm) => around.candidateOf(vm)), inTransit: [] });
  const vms = active.map(({ uuid, name }): HostUpdatePreview['vms'][number] => {
    const decision = decisions?.find((each) => each.uuid === uuid);
    if (decision === undefined) return { uuid, name, reason: 'There is no other host.' };
    return 'to' in decision ? { uuid, name, to: decision.to } : { uuid, name, reason: decision.stays };
  });
  const stuck = active.filter((vm, index) => vms[index]?.to === undefined && !canRestart(vm));
  return {
    vms,
    obstacles: stuck.map(({ name }) => ({
      kind: 'conflict',
      message: `${name} can neither leave ${self}, nor be shut down and started again.`,
      cause: 'A paused or suspended guest does not hear a shutdown, and a transient VM is gone after one.',
      remedy: `Resume ${name}, save its definition, or turn it off.`,
    })),
  };
}

const canRestart = (vm: VmRecord): boolean => vm.persistent && actionsFor(vm).includes('shut-down');

/** Why these VMs of a preview keep a run from going on. Undefined if each can move, or may be shut down. Pure. */
export function unagreedStop(
  vms: HostUpdatePreview['vms'],
  mayStop: readonly string[],
): ErrorInfo | undefined {
  const unagreed = vms.filter(({ uuid, to }) => to === undefined && !mayStop.includes(uuid));
  const [first] = unagreed;
  if (first === undefined) return undefined;
  const more = unagreed.length === 1 ? '' : ` and ${unagreed.length - 1} more`;
  return {
    kind: 'conflict',
    message: `${first.name}${more} cannot be migrated, and may not be shut down.`,
    cause: unagreed
      .slice(0, 5)
      .map(({ name, reason = 'It has stayed' }) => `${name}: ${reason.replace(/\.$/, '')}.`)
      .join(' '),
    remedy:
      'Remove the cause, or shut down what cannot move. A new update can also do that, if you allow it.',
  };
}
