import pino from 'pino';
import { expect, it } from 'vitest';
import { HELD } from '../deploy/host-lock/lockCommand.ts';
import { ScriptedHost } from '../deploy/testing/scriptedHost.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { createWizardCalls } from './wizardCalls.ts';

it('no fence agent is installed while another console deploys to the host', async () => {
  const host = new ScriptedHost('n1');
  host.answer = (argv) =>
    argv.includes('take') ? { code: HELD, stdout: 'ben@laptop\nDeploy lab\n60' } : undefined;
  const calls = createWizardCalls({
    sessions: { connected: () => new Map([['h1', host]]) } as unknown as Sessions,
    ...{ logger: pino({ level: 'silent' }), editor: 'anna@desk', requireDeployable: () => undefined },
  });
  const installed = calls['deploy.installFenceAgent']({ hostIds: ['h1'], agent: 'fence_ipmilan' });
  await expect(installed).rejects.toMatchObject({ info: { kind: 'busy', host: 'n1' } });
  expect(host.commands).toHaveLength(1);
});
