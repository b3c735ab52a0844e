import { expect, it } from 'vitest';
import { applySnapshot } from '../../../store/reduce.ts';
import { initialState } from '../../../store/state.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { selectInventory } from './inventory.ts';

it('a VM that is tied to its host is shown as unprotected', () => {
  const rows = selectInventory(applySnapshot(initialState(), healthy()));
  const protectionOf = (vm: string): unknown => rows.find(({ name }) => name === vm)?.protection;
  expect(protectionOf('mail')).toMatchObject({ tone: 'ok' });
  expect(protectionOf('gpu-render')).toMatchObject({
    tone: 'warning',
    word: expect.stringMatching(/^(un|not )protected/),
  });
});
