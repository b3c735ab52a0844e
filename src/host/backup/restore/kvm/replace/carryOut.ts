import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { withCopyMark } from '../../../../adapters/linux/libvirt/definitions/copyMark.ts';
import { autostartOnKvm, handOnAutostart, mustAcceptVms } from '../../../../copies/gate.ts';
import type { HeldOrder } from '../../../../copies/order.ts';
import { mustBeReplaceable } from '../../../../copies/replaceable.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../../host.ts';
import type { VmContent } from '../../../../ports/hypervisor.ts';
import { kvmCopyId } from '../../../../store/register/entry.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { keepFormer } from '../keepFormer.ts';
import { whyUnsecured } from '../unsecured.ts';
import { type Define, useRestored } from '../useRestored.ts';
import { mustStartAgain, notStarted, startIfAccepted, startUnlessOn, whileOff } from '../whileOff.ts';
import { hasReturned, mustHaveDevices, type Situation } from './check.ts';
import type { Layout } from './layout.ts';
import type { Replacement, ReplacementOptions } from './replacement.ts';

const whileDownMs = 10_000;
const securedMs = 30_000;

/** Everything that was decided about a replacement before it begins. */
export interface Decided {
  source: Source;
  options: ReplacementOptions;
  situation: Situation;
  layout: Layout;
  /** Where the VM's present definition is kept. */
  former: string | undefined;
  hasAutostart: boolean;
  /** What the admin is shown. `carryOut` adds its notes to it. */
  result: Replacement;
}

/** Restores the disks, makes them those of the VM, and gives the VM its start and its autostart. */
export async function carryOut(host: Host, decided: Decided, order: HeldOrder): Promise<void> {
  const { options, situation, layout, hasAutostart, result } = decided;
  const { vm } = situation;
  // These checks come before hours of copying.
  await mustHaveDevices(host, vm, layout.planned);
  await mustComeUpAgain(host, decided, layout.planned);
  const self = await nodeNameOf(host);
  const wasTurnedOff = await restoreAndSwitch(host, decided, order, self);
  // From here on the restored disks are those of the VM, so they stay even if it does not start.
  const failure =
    options.start === true || wasTurnedOff
      ? await (situation.addsRunningVm ? startIfAccepted : startUnlessOn)(host, vm).then(
          () => undefined,
          (error: unknown) => {
            // Such as a stop of the site. The order's wish keeps the VM in the run record.
            const isLeftToAgent = situation.cause === 'restore' && toErrorInfo(error).kind === 'busy';
            if (isLeftToAgent) order.leaveToAgent();
            return notStarted(vm.name, result.replaced, error, isLeftToAgent).info;
          },
        )
      : undefined;
  const withoutAutostart = hasAutostart ? await giveAutostart(host, situation) : [];
  if (failure !== undefined)
    throw new MinimeError({ ...failure, remedy: [failure.remedy, ...withoutAutostart].join(' ') });
  result.notes.push(...withoutAutostart);
  const why = await whyUnsecured(host, vm.uuid, securedMs);
  if (why !== undefined)
    result.notes.push(`It is not protected yet: if ${self} fails now, it stays down. ${why}`);
}

/** Rejects if the VM is to be shut down, and would not start again with this definition. */
async function mustComeUpAgain(
  host: Host,
  { source, situation, layout }: Decided,
  { xml }: VmContent,
): Promise<void> {
  const made = [...layout.files, ...layout.media].map(({ path }) => path);
  if (situation.turnOff) await mustStartAgain(host, source.images, { ...situation.vm, xml, made });
}

/** Restores the disks, and switches the VM over to them. True if the VM ran, and was shut down for that. */
async function restoreAndSwitch(
  host: Host,
  decided: Decided,
  order: HeldOrder,
  self: string,
): Promise<boolean> {
  const { source, options, situation, layout } = decided;
  const { vm, present, replacing, turnOff, cause } = situation;
  const switchOver = async (define: Define): Promise<void> =>
    await order.switchTo({
      to: { id: kvmCopyId(order.mark), host: self },
      point: source.point.manifest.name,
      overwrites: present && kvmCopyId(present.spec.copyMark),
      toStart: options.start === true && (await mayWishStart(host, situation)),
      make: () => defineRestored(host, decided, order.mark, define),
    });
  const disks = {
    files: layout.files,
    media: layout.media,
    vm: { ...vm, cluster: await clusterHosts(host) },
    xml: layout.planned.xml,
    onProgress: options.onProgress,
    isRepeated: cause !== 'restore',
  };
  let wasTurnedOff = false;
  await useRestored(host, source, disks, async (define) => {
    if (!turnOff) return await switchOver(define);
    // These checks are repeated, since restoring the disks took a while.
    await mustBeReplaceable(host, vm, replacing);
    await mustComeUpAgain(host, decided, await layout.definitionNow());
    wasTurnedOff = await whileOff(host, vm, order, () => switchOver(define));
  });
  return wasTurnedOff;
}

/** The agent fulfils a recorded wish to start, so a host in maintenance must not record one. */
const mayWishStart = async (host: Host, { vm, addsRunningVm }: Situation): Promise<boolean> =>
  !addsRunningVm ||
  (await mustAcceptVms(host, vm.name).then(
    () => true,
    () => false,
  ));

/** Defines the VM with the restored disks, as the copy with this `mark`. */
async function defineRestored(
  host: Host,
  { source, situation, layout, former }: Decided,
  mark: string,
  define: Define,
): Promise<void> {
  const { vm, present, replacing, turnOff, cause } = situation;
  // A silent VMware host takes long to ask, and a running VM is down now: its hosts were asked before its
  // shutdown.
  await mustBeReplaceable(host, vm, {
    ...replacing,
    mayRunHere: false,
    isMove: cause !== 'restore' || turnOff,
  });
  if (present === undefined && (await hasVm(host, vm.uuid))) throw hasReturned(vm.name);
  if (former !== undefined) await keepFormer(source.images, former, await host.hypervisor.content(vm.uuid));
  const { notes: _, xml, ...content } = await layout.definitionNow();
  await define({ ...content, xml: withCopyMark(xml, mark) });
  // Once the switch is recorded, a failover can no longer use the definition that the quorum disk has.
  if (present !== undefined) await whyUnsecured(host, vm.uuid, whileDownMs);
}

const hasVm = async ({ hypervisor }: Host, uuid: string): Promise<boolean> =>
  (await hypervisor.vms()).some((vm) => vm.uuid === uuid);

/** Switches the VM's autostart on. Returns a note for the admin if that fails. */
const giveAutostart = (host: Host, { vm, present }: Situation): Promise<string[]> =>
  (present?.autostart === true ? autostartOnKvm : handOnAutostart)(host, vm).then(
    () => [],
    (error: unknown) => [`Switch its autostart on again. ${toErrorInfo(error).message}`],
  );
