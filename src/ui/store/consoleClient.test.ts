import { expect, it } from 'vitest';
import type { ErrorInfo } from '../../contract/errors.ts';
import { healthy } from '../testing/fixtures/scenarios.ts';
import { ScriptedBridge } from '../testing/scriptedBridge.ts';
import { createConsoleClient } from './consoleClient.ts';

const lost: ErrorInfo = { kind: 'unreachable', message: 'This page is not in touch with Minime.' };
const answered = () => new Promise((resolve) => setTimeout(resolve));

/** A core that answers only while `link` is up. */
function connected() {
  const bridge = new ScriptedBridge(healthy());
  const link = { isUp: true };
  const { call } = bridge;
  bridge.call = async (name, input) => {
    const answer = await call(name, input);
    return link.isUp ? answer : { ok: false, error: lost };
  };
  return { bridge, link, store: createConsoleClient(bridge).store };
}

it('keeps the screen if the link is lost again before the next snapshot', async () => {
  const { bridge, link, store } = connected();
  await answered();
  bridge.setLink(false);
  link.isUp = false;
  bridge.setLink(true);
  bridge.setLink(false);
  await answered();
  expect(store.getState()).toMatchObject({ phase: 'ready', startError: null, linkUp: false });
});

it('takes its first snapshot once the link is back, if it was lost on the way', async () => {
  const { bridge, link, store } = connected();
  link.isUp = false;
  bridge.setLink(false);
  await answered();
  expect(store.getState().phase).toBe('failed');
  link.isUp = true;
  bridge.setLink(true);
  await answered();
  expect(store.getState()).toMatchObject({ phase: 'ready', startError: null });
});

it('says why there is nothing to show if the link ends for good before the first snapshot', async () => {
  const { bridge, link, store } = connected();
  link.isUp = false;
  bridge.setLink(false);
  await answered();
  expect(store.getState().startError).toEqual(lost);
  const end: ErrorInfo = { kind: 'not-permitted', message: 'This page may not use Minime.' };
  bridge.setLink(false, end);
  expect(store.getState().startError).toEqual(end);
});
