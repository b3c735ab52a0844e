import { expect, it } from 'vitest';
import { domainOfEvent, guestEventOf } from './events.ts';

it.each([
  ['lifecycle', 'Crashed Panicked', 'panic'],
  ['lifecycle', 'Crashed Crashloaded', 'crash-dump'],
  ['lifecycle', 'Stopped Crashed', undefined],
  ['watchdog', 'reset', 'watchdog-reset'],
  ['watchdog', 'poweroff', 'watchdog-off'],
  ['watchdog', 'inject-nmi', 'watchdog'],
  ['watchdog', 'pause', undefined],
])('reads the event %s with %s as %s', (event, details, what) => {
  const line = `event '${event}' for domain 'db': ${details}`;
  expect([domainOfEvent(line), guestEventOf(line)]).toEqual(['db', what && { vm: 'db', what }]);
});
