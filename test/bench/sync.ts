import { hostPaths } from '../../src/contract/hostPaths.ts';
import type { Lab } from '../lab/lab.ts';
import { withLabConsole } from '../support/withLabConsole.ts';
import { quantile } from './quantile.ts';

const rounds = 50;
const vmName = 'sync';

/**
 * Changes the VM's description, and prints how many milliseconds after `virsh` returned the new definition
 * reached the quorum disk. The time comes from the file itself, by the same host's clock, so polling late
 * does not distort it.
 */
const changeAndMeasure = `
  virsh -q desc "$1" "$2" --config || exit
  changed=$(date +%s%3N)
  until grep -q "$2" "$3"; do sleep 0.2; done
  saved=$(stat --format=%.3Z "$3" | tr -d .)
  echo $((saved - changed))`;

/** Seconds, from 0 to 5 and the same in every run, so that changes fall into every phase of a sync. */
const pauseS = (round: number): number => ((round * 37) % 50) / 10;

async function measure(lab: Lab): Promise<number[]> {
  const uuid = (await lab.exec('n1', ['virsh', 'domuuid', vmName])).trim();
  const path = `${hostPaths.quorumDisks}/n1/definitions/${uuid}.json`;
  const samples: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const argv = ['sh', '-c', changeAndMeasure, 'sh', vmName, `round-${round}-`, path];
    await lab.exec('n1', ['sleep', String(pauseS(round))]);
    samples.push(Number((await lab.exec('n1', argv)).trim()));
    console.error(`after ${pauseS(round)} s of rest: ${samples.at(-1)} ms`);
  }
  return samples.toSorted((a, b) => a - b);
}

/** Time from a changed definition until it is on the quorum disk. The documented limit is 5 s. */
export async function syncBench(): Promise<object> {
  return await withLabConsole({ name: 'bsync', hosts: 3, deployed: true }, async (console_, lab) => {
    await lab.addVm('n1', { name: vmName });
    await console_.until('the VM is saved', ({ hosts }) =>
      hosts.some((host) =>
        host.sections.quorumDisks?.disks.some((disk) => disk.definitions.some(({ name }) => name === vmName)),
      ),
    );
    const samples = await measure(lab);
    return {
      bench: 'sync',
      n: samples.length,
      p50_ms: quantile(samples, 0.5),
      p95_ms: quantile(samples, 0.95),
      max_ms: samples.at(-1),
      late: samples.filter((sample) => sample > 5000).length,
    };
  });
}
