import { beforeAll, test } from 'vitest';
import { stories } from '../make/samples/embeddedRun.ts';
import { SiteRecorder } from '../make/samples/siteRecorder.ts';
import { expectAsReleased } from './compareRun.ts';

const recorder = new SiteRecorder();
for (const story of stories) beforeAll(() => story(recorder));

test('embedded hosts store only listed formats, and print all JSON fields of the releases', () => {
  expectAsReleased('embedded', recorder.recording);
});
