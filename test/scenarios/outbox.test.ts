import { expect, it } from 'vitest';
import { MinimeError } from '../../src/contract/errors.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { parseCommands } from './run/commands.ts';
import { bootOf, Scenario, scenarioClusterSchema } from './run/scenario.ts';

const description = scenarioClusterSchema.parse({
  hosts: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }],
  vms: [{ name: 'mail', host: 'n1' }],
});

it('the messages of a failover outlast the mail server, and a power cut of their sender', async () => {
  const scenario = new Scenario(description, parseCommands('until 1s'));
  await scenario.warmUp();
  const { cluster } = scenario;
  let sender = '';
  cluster.options.onMail = (mail) => {
    sender ||= mail.host;
    throw new MinimeError({ kind: 'unreachable', message: 'The mail server is down.' });
  };
  const { host } = cluster.program(bootOf(cluster, 'n2'));
  const saved = setNotifications(
    host,
    { email: { to: ['ops@example.net'] }, webhook: null },
    { revision: 0, by: 'scenario' },
  );
  await scenario.runUntil(10_000);
  await saved;
  scenario.do({ name: 'kill', given: ['n1'] });
  await scenario.runUntil(120_000);
  scenario.do({ name: 'boot', given: ['n1'] });
  await scenario.runUntil(240_000);
  scenario.do({ name: 'kill', given: [sender] });
  const texts: string[] = [];
  cluster.options.onMail = (mail) => void texts.push(mail.text);
  await scenario.runUntil(360_000);
  scenario.do({ name: 'boot', given: [sender] });
  await scenario.runUntil(540_000);
  expect(texts.filter((text) => text.includes('Delayed')).map((text) => text.split('\n')[0])).toEqual([
    `n1 failed: ${sender} takes over.`,
    'The failover of n1 has ended: all its VMs are running.',
  ]);
  expect(scenario.defects).toEqual([]);
  cluster.close();
});
