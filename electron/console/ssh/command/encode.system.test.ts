import { expect, it } from 'vitest';
import { argumentsArrive } from '../testing/shells.ts';

it.each(['/bin/sh', '/bin/bash', '/bin/dash'])('arguments arrive unchanged through %s', (shell) =>
  expect(argumentsArrive([shell])).toBe(true),
);

it('arguments arrive unchanged if /bin/sh is bash', () => {
  expect(argumentsArrive(['/bin/bash'], 'bash --posix')).toBe(true);
});
