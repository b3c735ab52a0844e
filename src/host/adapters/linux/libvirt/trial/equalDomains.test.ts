import { expect, it } from 'vitest';
import { EqualDomains } from './equalDomains.ts';

it('accepts the start of an equal domain for an hour, as long as the host has not changed', () => {
  let now = 0;
  const equal = new EqualDomains({ elapsed: () => now });
  const domain = { xml: '<domain/>', nvramBytes: undefined, hostFingerprint: 'a' };
  expect(equal.hasStarted(domain)).toBe(false);
  equal.note(domain);
  expect(equal.hasStarted({ ...domain })).toBe(true);
  expect(equal.hasStarted({ ...domain, xml: '<domain id="1"/>' })).toBe(false);
  expect(equal.hasStarted({ ...domain, nvramBytes: 1 })).toBe(false);
  expect(equal.hasStarted({ ...domain, hostFingerprint: 'b' })).toBe(false);
  now = 3600_000;
  expect(equal.hasStarted(domain)).toBe(false);
});

it('accepts nothing for a domain that must always be tried', () => {
  const equal = new EqualDomains({ elapsed: () => 0 });
  const domain = { xml: '<domain/>', nvramBytes: undefined, hostFingerprint: undefined };
  equal.note(domain);
  expect(equal.hasStarted(domain)).toBe(false);
});
