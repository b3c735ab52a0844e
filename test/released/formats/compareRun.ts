import { expect } from 'vitest';
import { Release } from '../release.ts';
import { formatOf } from './paths.ts';
import { type Recording, recordings } from './recording.ts';
import { fieldsOf } from './shape.ts';

/** Only a folder on a physical disk has this field, so it depends on the machine that runs the lab. */
const ofMachine = /\.sameDisk/;

/**
 * Compares what today's program has done in a run of `make/samples` with the releases. It must store only listed
 * formats, and each command must still print every field that a release has printed.
 */
export function expectAsReleased(run: string, { moments, outputs }: Recording): void {
  const paths = new Set(moments.flatMap(({ files }) => Object.keys(files)));
  const unlisted = [...paths].filter((path) => formatOf(path) === undefined);
  expect.soft(unlisted, 'Enter these in src/contract/stored/formats.ts').toEqual([]);

  const inFolders = Release.all().map((release) => {
    const names = Object.keys(outputs).filter((name) => release.has(`json/${name}.json`));
    const samples = names.map((name) => [name, release.json(`json/${name}.json`)] as const);
    return { name: release.version, outputs: Object.fromEntries(samples) };
  });
  const recorded = recordings(run);
  expect(recorded).not.toEqual([]);
  for (const release of [...inFolders, ...recorded])
    for (const [name, then] of Object.entries(release.outputs)) {
      const now = fieldsOf(outputs[name]);
      const gone = fieldsOf(then).filter((field) => !now.includes(field) && !ofMachine.test(field));
      expect.soft(gone, `${name} of ${release.name}`).toEqual([]);
    }
}
