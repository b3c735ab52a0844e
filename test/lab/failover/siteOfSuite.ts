import { afterAll, afterEach, beforeAll } from 'vitest';
import { openDeployedLab } from '../../support/openLab.ts';
import { Site } from './site.ts';

/**
 * The site of all tests of a suite, in a lab of this name. After each failure, every VM that should run must run exactly
 * once, according to every host and to what the VM writes to its disk. Each test leaves the site as it found it.
 */
export function siteOfSuite(name: string, hosts = 3): () => Site {
  let opened: Site | undefined;
  beforeAll(async () => {
    opened = await Site.open(await openDeployedLab({ name: process.env.MINIME_LAB ?? name, hosts }));
    await opened.setPolicy();
    await opened.untilQuiet();
    await opened.expectExactlyOnce();
  });
  afterAll(() => opened?.close());
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail' && opened !== undefined) console.log(await opened.log());
  });
  return () => {
    if (opened === undefined) throw new Error('it is opened before the tests');
    return opened;
  };
}
