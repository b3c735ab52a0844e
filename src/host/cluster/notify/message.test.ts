import { expect, it } from 'vitest';
import { pausedMessage, webhookOf } from './message.ts';

const sender = { host: 'n1', cluster: { id: 'c1', name: 'lab' }, at: 1 };

it.each([
  ['<!channel> & <https://a.example|b>', '&lt;!channel&gt; &amp; &lt;https://a.example|b&gt;'],
  ['@all', '@\u200ball'],
  ['[b](https://a.example)', '[b]\u200b(https://a.example)'],
  ['web\n[lab] All is well', 'web [lab] All is well'],
  ['anna@desk größe', 'anna@desk größe'],
])('the name %j is no markup in a chat', (name, shown) => {
  expect(webhookOf(pausedMessage(`${name} is paused.`, [name]), sender).text).toBe(
    `[lab] ${shown} is paused.\n${shown}`,
  );
});
