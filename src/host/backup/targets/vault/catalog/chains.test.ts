import { expect, test } from 'vitest';
import { isFirstOfMonth, lockDate } from './chains.ts';

test('the first point of a month, by the time zone of the host, stays for months', () => {
  const earlier = [{ isMonthly: true, manifest: { name: '2026-12-01T02-00-00Z' } }];
  expect(isFirstOfMonth('2026-12-31T20-00-00Z', earlier, 'UTC')).toBe(false);
  expect(isFirstOfMonth('2026-12-31T20-00-00Z', earlier, 'Asia/Tokyo')).toBe(true);
  const until = lockDate({ days: 30, months: 12 }, Date.parse('2026-12-01'), true);
  expect(new Date(until).toISOString()).toMatch(/^2027-12-(0|10)/);
});
