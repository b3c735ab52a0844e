import type { ErrorInfo } from '../../../contract/errors.ts';
import { type KvmMove, oldFilesText } from '../../../contract/host-api/kvmMove.ts';
import type { KeeperView, VmwareHostView, VmwareSection } from '../../../contract/host-api/vmwareSection.ts';
import { printableLine } from '../../../contract/printable.ts';
import {
  lockProofText,
  type ProbeReport,
  type ProbeStep,
  probeSteps,
} from '../../../contract/vmware/probe.ts';
import { size } from '../../../util/words.ts';

const sentences = (...parts: (string | undefined)[]): string => parts.filter(Boolean).join(' ');
const errorText = (error: ErrorInfo | undefined): string =>
  sentences(error?.message, error?.cause, error?.remedy);

export function vmwareLines({ settings, moves, keeper, problems }: VmwareSection): string[] {
  if (settings.hosts.length === 0) return ['There are no VMware hosts.'];
  const hosts = keeper?.hosts.flatMap(hostLines) ?? [
    `${settings.hosts.map(({ name }) => name).join(', ')}: ask ${settings.home}, or the host that has its quorum disk.`,
  ];
  const guarded = settings.hosts.filter((each) => each.protected).map(({ name }) => name);
  return [
    ...hosts,
    ...(guarded.length === 0 ? [] : [`protected: ${guarded.join(', ')}`]),
    ...moves.flatMap((move) => moveLines(move, keeper?.progress[move.uuid])),
    ...problems.map(
      ({ severity, title, cause, remedy }) => `${severity}: ${sentences(title, cause, remedy)}`,
    ),
  ].map(printableLine);
}

function hostLines({ name, state, silent }: VmwareHostView): string[] {
  if (state === undefined) return [`${name}: has not answered yet`];
  const { product, version, freeLicence, memory, datastores, vms } = state;
  const since = silent && `; silent since ${new Date(silent.since).toISOString()}, so this is old`;
  return [
    `${name}: ${product} ${version}${freeLicence ? ', free licence' : ''}, ${size(memory.used)} of ${size(memory.total)} in use${since ?? ''}`,
    ...datastores.map(
      (each) => `  datastore ${each.name}: ${each.accessible ? `${size(each.free)} free` : 'not accessible'}`,
    ),
    ...vms.map((vm) =>
      vm.valid
        ? `  ${vm.name}: ${vm.power}, ${vm.uuid}${vm.copy === undefined ? '' : ` (${vm.copy.standing} copy)`}`
        : `  ${vm.vmx}: invalid`,
    ),
  ];
}

function moveLines(move: KvmMove, progress: KeeperView['progress'][string] | undefined): string[] {
  const { name, from, to, phase, forecastS, downtimeS, boot, notes = [] } = move;
  const share = progress?.share === undefined ? undefined : `${Math.floor(100 * progress.share)} %`;
  const ready = [
    `Down for about ${forecastS} s, plus its own shutdown and boot.`,
    sentences('Test boot:', boot?.text),
    ...notes,
  ];
  const lines = [
    sentences(progress?.step, share),
    ...(phase === 'ready' ? ready : []),
    downtimeS === undefined ? '' : `It was off for ${downtimeS} s.`,
    phase === 'moved' ? oldFilesText(move) : '',
    errorText(move.error),
    errorText(move.stuck),
  ];
  return [
    `move of ${name} from ${from} to ${to}: ${phase}`,
    ...lines.filter(Boolean).map((line) => `  ${line}`),
  ];
}

export const probeLines = ({ product, build, steps, locks = [] }: ProbeReport): string[] =>
  [
    `${product}, build ${build}`,
    ...steps.map(({ step, result, error }) =>
      sentences(`${result}: ${probeSteps[step as ProbeStep] ?? step}.`, errorText(error)),
    ),
    ...locks.map(lockProofText).map(({ verdict, details }) => sentences(verdict, details)),
  ].map(printableLine);
