import { afterEach, expect, test, vi } from 'vitest';
import { EmbeddedPeers } from '../../src/embedded/ports/embeddedPeers.ts';
import { bootOf } from '../../src/embedded/testing/consoleCall.ts';
import type { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { beginRestore, boot, running, withWeb } from '../scenarios/run/web.ts';

afterEach(() => void vi.restoreAllMocks());

const faults = {
  'a power cut': (site: VmwareSite) => site.cluster.kill('n3'),
  'the end of the agent': (site: VmwareSite) => site.cluster.agents.kill(bootOf(site.cluster, 'n3')),
};
/** The calls that n1 gets during a roll-back on n3: one between any two steps. */
const steps = Array.from({ length: 16 }, (_, index) => index + 1);

test.each(
  Object.entries(faults).flatMap(([name, fault]) => steps.map((step) => [name, step, fault] as const)),
)('after %s at step %i of a roll-back, the VM runs once and keeps what it writes', (_, step, fault) =>
  withWeb({}, async (site) => {
    const { mock } = vi.spyOn(EmbeddedPeers.prototype, 'call');
    const reached = () =>
      mock.calls.filter(([to, name]) => to === 'n1' && /^copies.(write|find|read)/.test(name)).length;
    const id = await beginRestore(site, 'n3');
    await site.wait(200, () => reached() >= step);
    expect(reached()).toBe(step);
    fault(site);
    await site.wait(90);
    expect(running(site)).toHaveLength(1);
    const [written] = site.write('web');
    if (site.cluster.host('n3').boot === undefined) await boot(site, 'n3');
    expect(running(site).map(({ data }) => data.at(-1))).toEqual([written]);
    const isReported = site.mails.some((mail) => mail.includes('The restore of web on n3 was interrupted'));
    expect(isReported || (await site.task('n3', id)).state === 'done').toBe(true);
  }),
);
