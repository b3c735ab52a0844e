import { expect, it } from 'vitest';
import { argumentsArrive } from '../testing/shells.ts';

it.each(['/bin/sh', '/bin/bash', '/bin/dash'])('arguments arrive unchanged through %s', async (shell) =>
  expect(await argumentsArrive([shell])).toBe(true),
);

it('arguments arrive unchanged if /bin/sh is bash', async () => {
  expect(await argumentsArrive(['/bin/bash'], 'bash --posix')).toBe(true);
});
