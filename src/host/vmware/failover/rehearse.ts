import { randomUUID } from 'node:crypto';
import type { Rehearsal, RehearsedVm } from '../../../contract/cluster/drill.ts';
import type { KeeperView } from '../../../contract/host-api/vmwareSection.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { pendingRestarts } from '../../cluster/vmware-access/restarts.ts';
import { kvmMoves, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { utcTime } from '../../copies/words.ts';
import { rehearsedByPlan } from '../../failover/shared/rehearse.ts';
import { type Host, type Log, nodeNameOf } from '../../host.ts';
import { replicatedOnEsxi } from '../../replicas/status.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { actingDisk, readKeeperState } from '../keeperState.ts';
import { decide } from './decide.ts';
import { placeOnKvm, surveyLinux } from './kvmRoom.ts';
import type { HostStatus, Observation } from './observation.ts';
import { observe } from './observe.ts';
import { planOf } from './reports.ts';
import { emptyState, entryOf, type FailoverState, fromStored } from './state.ts';

const ignore = (): void => undefined;
const noLog: Log = { info: ignore, warn: ignore, error: ignore };

/** What the failover itself decides, on a copy of its state, if `target` loses its power now. */
export async function rehearseLoss(
  host: Host,
  keeper: KeeperView,
  target: string,
): Promise<Pick<Rehearsal, 'vms' | 'plan'>> {
  const { failover, observation } = await afterLoss(host, keeper, target);
  const { plan, verdicts } = decide(failover, observation, keeper.hosts, [target]);
  const own = [...verdicts].filter(([vm]) => vm.from === target);
  const forKvm = own.flatMap(([vm, verdict]) =>
    verdict.kind === 'kvm' || (verdict.kind === 'fence' && verdict.forKvm) ? vm : [],
  );
  const places = forKvm.length === 0 ? undefined : placeOnKvm(await surveyLinux(host), observation, forKvm);
  const vms = own.map(([vm, verdict]): RehearsedVm => {
    const { id: uuid, name } = vm;
    const byPlan = rehearsedByPlan({ uuid, name }, plan, []);
    const staysDown = (reasons: string[]): RehearsedVm => ({ uuid, name, outcome: 'stays-down', reasons });
    if (verdict.kind === 'start') return { ...byPlan, outcome: 'starts', host: verdict.host };
    if (verdict.kind === 'down') return staysDown(verdict.reasons ?? [verdict.why.cause]);
    const { lossS } = observation.replicas.get(vm.vmx) ?? {};
    if (verdict.kind === 'fence' && !verdict.forKvm)
      return lossS === undefined
        ? staysDown([verdict.why.cause])
        : { ...byPlan, reasons: [...byPlan.reasons, `That waits until you confirm that ${target} is off.`] };
    const place = places?.get(vm.uuid) ?? { whyNot: '' };
    const pointAt = lossS === undefined ? keeper.points?.[vm.uuid] : observation.now - 1000 * lossS;
    if (pointAt === undefined)
      return staysDown([...byPlan.reasons, 'It has no whole restore point to start on KVM.']);
    if ('whyNot' in place)
      return staysDown([...byPlan.reasons, `No Linux host can take it. ${place.whyNot}`]);
    const loss = `Once ${target} is confirmed to be off, it starts on KVM, and loses what it wrote after ${utcTime(pointAt)}.`;
    return { uuid, name, outcome: 'starts', host: place.host, reasons: [...byPlan.reasons, loss] };
  });
  return { vms, plan: planOf({ failed: [target], vms }, plan) };
}

async function afterLoss(
  host: Host,
  keeper: KeeperView,
  target: string,
): Promise<{ failover: FailoverState; observation: Observation }> {
  const [self, disk, settings, { moves }, { restarts }, { policy }, copies] = await Promise.all([
    nodeNameOf(host),
    actingDisk(host),
    vmwareSettings.read(host.engine),
    kvmMoves.read(host.engine),
    pendingRestarts.read(host.engine),
    policyForFailover(host),
    knownCopies(host),
  ]);
  const kept =
    disk &&
    (await readKeeperState(
      disk,
      settings.hosts.map(({ name }) => name),
    ));
  const states = new Map(kept?.lastStates.map(([name, state]) => [name, state]));
  const statuses = settings.hosts.map((known): [string, HostStatus] => {
    const view = keeper.hosts.find(({ name }) => name === known.name);
    const state = states.get(known.name);
    const isQuiet = known.name === target || view?.silent !== undefined;
    const unlocked = new Map(view?.state?.vms.map(({ vmx, needs }) => [vmx, needs?.unlocked === true]));
    // A planned stop of the target is among the findings.
    const asIf = known.name === target ? { ...known, stopped: undefined } : known;
    return [
      known.name,
      { known: asIf, state, live: isQuiet ? undefined : state, isQuiet, showsLife: false, unlocked },
    ];
  });
  const now = Math.floor(host.clock.now());
  const observation: Observation = {
    now,
    self,
    clusterId: disk?.clusterId ?? '',
    settings,
    policy,
    moves,
    restarts,
    copies,
    statuses: new Map(statuses),
    busy: new Set(),
    replicas: new Map((await replicatedOnEsxi(host)).map(({ vmx, replica }) => [vmx, replica])),
    runningOnKvm: new Map(),
    newId: randomUUID,
    log: noLog,
  };
  const failover = kept?.journal === undefined ? emptyState() : fromStored(kept.journal);
  observe(failover, observation);
  const entry = entryOf(failover, target);
  if (entry !== undefined && observation.statuses.get(target)?.known.board !== undefined)
    entry.off ??= { at: now, how: 'in a dry run' };
  return { failover, observation };
}
