// @vitest-environment happy-dom
import { cleanup, render } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { QuorumDiskUse } from './QuorumDiskUse.tsx';

afterEach(cleanup);

const MiB = 1024 ** 2;

it.each([
  [{ source: '/dev/loop0', size: 100 * MiB, used: 6 * MiB }, '6 of 100 MiB'],
  [{ source: 'tmpfs', size: 100 * MiB, used: 0 }, 'mirrored on the hosts'],
  [{ source: '/dev/loop0', size: 0, used: 0 }, 'not measured'],
])('a quorum disk shows a size only if it has one: %o', (disk, text) => {
  expect(render(<QuorumDiskUse disk={disk} label="Use" />).container.textContent).toBe(text);
});
