import { loadavg } from 'node:os';
import { GiB, MiB } from '../../../src/util/units.ts';
import { ballastBytes, recorderDisks } from '../../lab/backup/recorder.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import type { BenchHost, BenchVm, Timed } from './benchHost.ts';
import { type Contender, contendersFor } from './contenders.ts';
import { median, rotated, rounded, rounds } from './figures.ts';

const steps = ['full', 'incremental', 'scattered', 'restore'] as const;
type Step = (typeof steps)[number];
type Name = Contender['name'];
/** The share of the data that changes before a step. */
const changes: Partial<Record<Step, number>> = { incremental: 0.01, scattered: 0.05 };
const restored = `${sharedMountPoint}/restored`;

interface Sample extends Timed {
  name: Name;
  step: Step;
  /** Bytes that the repository grew by, and that had changed. */
  stored: number;
  changed: number;
}

/** All contenders back up the same changes of the same VM, and restore it, in an order that rotates. */
export async function pairs(host: BenchHost, vm: BenchVm): Promise<object> {
  const contenders = await contendersFor(host, vm);
  const samples: Sample[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const [index, step] of steps.entries()) {
      const changed = await host.change(vm, changes[step] ?? 0);
      for (const contender of rotated(contenders, round + index))
        samples.push({ ...(await measure(host, vm, contender, step)), changed });
    }
    for (const contender of contenders) await contender.forget();
  }
  return report(samples, (vm.dataMib * MiB + recorderDisks.length * ballastBytes) / GiB);
}

async function measure(
  host: BenchHost,
  vm: BenchVm,
  contender: Contender,
  step: Step,
): Promise<Omit<Sample, 'changed'>> {
  const { name } = contender;
  // Otherwise the first would bring the disk into memory for the others.
  if (step !== 'restore') await host.site.shell(`cat ${vm.image} >/dev/null`);
  const before = await host.settle();
  const timed = await (step === 'restore'
    ? restore(host, vm, contender)
    : contender.backUp(step === 'full' ? 'full' : 'inc'));
  const { seconds, cpu, mb } = timed;
  console.error(
    `${step}, ${name}: ${rounded(seconds)} s, ${rounded(cpu)} s of CPU, ${Math.round(mb)} MB, load ${loadavg()[0]}`,
  );
  return { ...timed, name, step, stored: (await host.settle()) - before };
}

/** Throws if Minime's disk is wrong. */
async function restore({ site }: BenchHost, vm: BenchVm, contender: Contender): Promise<Timed> {
  await site.shell(`mkdir ${restored}`);
  const timed = await contender.restore(restored);
  if (contender.name === 'minime')
    await site.shell(`qemu-img compare -U ${vm.image} ${restored}/${vm.name}-vdc.qcow2`);
  await site.shell(`rm -r ${restored} && sync ${sharedMountPoint}`);
  return timed;
}

function report(samples: readonly Sample[], dataGib: number): object {
  const of = (name: Name, step: Step): Sample[] =>
    samples.filter((one) => one.name === name && one.step === step);
  const byStep = (figure: (step: Step) => unknown, suffix = ''): object =>
    Object.fromEntries(steps.map((step) => [step + suffix, figure(step)]));
  const ratios = (name: Name, step: Step): number[] =>
    of(name, step).map(
      (one, round) => one.seconds / (of('virtnbdbackup', step)[round]?.seconds ?? Number.NaN),
    );
  const seconds = (name: Name): object => byStep((step) => median(of(name, step).map((one) => one.seconds)));
  const cpu = (name: Name): number => median(of(name, 'full').map((one) => one.cpu / dataGib));
  const figures = (name: Name): object => ({
    ...byStep((step) => median(ratios(name, step)), '_ratio'),
    stored_ratio: median(of(name, 'incremental').map(({ stored, changed }) => stored / changed)),
    cpu_s_per_gib: cpu(name),
    pair_ratios: byStep((step) => ratios(name, step).map(rounded)),
  });
  return {
    ...figures('minime'),
    minime_s: seconds('minime'),
    virtnbdbackup_s: seconds('virtnbdbackup'),
    virtnbdbackup_cpu_s_per_gib: cpu('virtnbdbackup'),
    ...(of('beside', 'full').length === 0 ? {} : { beside: figures('beside'), beside_s: seconds('beside') }),
  };
}
