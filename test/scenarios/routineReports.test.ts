import { expect, it } from 'vitest';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { parseCommands } from './run/commands.ts';
import { bootOf, Scenario, scenarioClusterSchema } from './run/scenario.ts';

const description = scenarioClusterSchema.parse({
  hosts: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }],
  vms: [{ name: 'web', host: 'n1' }],
});

it('pings until a host dies and again when it is back, and sends one summary for all hosts', async () => {
  const scenario = new Scenario(description, parseCommands('until 1s'));
  await scenario.warmUp();
  const { cluster, lines } = scenario;
  const { host } = cluster.program(bootOf(cluster, 'n2'));
  const settings = {
    email: { to: ['ops@example.net'] },
    webhook: null,
    ping: { url: 'https://monitor.example.net/secret' },
    summaryAt: new Date(host.clock.now() + 120_000).toTimeString().slice(0, 5),
  };
  const saved = setNotifications(host, settings, { revision: 0, by: 'scenario' });
  /** The hosts that logged this text. */
  const senders = (text: string): (string | undefined)[] =>
    lines.filter((line) => line.includes(text)).map((line) => line.trim().split(/\s+/)[1]);

  await scenario.runUntil(360_000);
  await saved;
  expect(senders('ping at')).toEqual(['n1', 'n1', 'n1']);
  scenario.do({ name: 'kill', given: ['n1'] });
  await scenario.runUntil(720_000);
  expect(senders('ping at')).toHaveLength(3);
  scenario.do({ name: 'boot', given: ['n1'] });
  await scenario.runUntil(1_080_000);
  expect(senders('ping at').length).toBeGreaterThan(3);
  expect(senders('Backups: no VM is in a job.')).toEqual(['n1']);
  expect(scenario.defects).toEqual([]);
  cluster.close();
});
