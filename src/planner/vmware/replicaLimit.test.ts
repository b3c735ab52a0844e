import { expect, it } from 'vitest';
import { placesOf, type SiteHost } from './places.ts';

it('the replica of a VM on a local datastore is offered only within its limit of loss', () => {
  const home = { name: 'e1', protected: true } as SiteHost;
  const needs = { datastores: ['local'], hardwareVersion: 19 };
  const placesAt = (lossS: number): ReturnType<typeof placesOf> =>
    placesOf({ networks: [], needs, replica: { host: 'e2', lossS, mostLossS: 90 } }, home, [
      home,
      { ...home, name: 'e2' },
    ]);
  expect(placesAt(90).replica).toEqual({ host: 'e2', lossS: 90 });
  expect(placesAt(91).replica).toBeUndefined();
  expect(placesAt(91).unprotected).toMatch('would lose more than the limit');
});
