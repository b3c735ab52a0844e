import { expect, it } from 'vitest';
import { createEventHub } from './events.ts';

it('delivers events in their order although a listener emits', () => {
  const hub = createEventHub(false);
  const heard = [];
  hub.onEvent(({ sequence }) => sequence < 3 && hub.emit('host.entry', {}));
  hub.onEvent(({ sequence }) => heard.push(sequence));
  hub.emit('host.connection', {});
  hub.emit('host.connection', {});
  expect(heard).toEqual([1, 2, 3, 4]);
});
