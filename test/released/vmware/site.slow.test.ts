import { expect, onTestFinished, test } from 'vitest';
import { seen, startConsole } from '../embeddedConsole.ts';
import { lost } from '../lost.ts';
import { keeperIn, shownBy } from './shown.ts';
import { VmwareFixture } from './vmwareFixture.ts';

test.each(VmwareFixture.all().map((one) => [one.facts.release, one] as const))(
  'the console and its embedded hosts open the site of %s',
  async (_release, fixture) => {
    const copy = fixture.copy();
    const core = await startConsole(copy.unpackSite(), '/nonexistent');
    onTestFinished(async () => {
      await core.stop();
      copy.discard();
    });
    const sections = await seen(core, 'the keeper', keeperIn);
    expect(
      lost({ ...shownBy(sections), clusterId: sections.cluster?.id }, fixture.json('site/shown.json')),
    ).toEqual([]);
    expect((await core.call('snapshot', {})).app.notices).toEqual([]);
  },
);
