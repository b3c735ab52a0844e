import { expect, test } from 'vitest';
import { documentXml } from '../../../src/host/adapters/linux/pacemaker/documents.ts';
import type { Site } from './site.ts';

/** A power cut can leave the cluster lock in the CIB. Its host is a member again, so other owners would wait. */
export function leftLockTests(site: () => Site): void {
  test('a host removes its cluster lock from the CIB once no process of it holds that lock', async () => {
    const { lab } = site();
    const lock = { owner: 'n3', id: 'cut-off', homes: ['n3'], at: Date.now() };
    const xml = documentXml('failover-lock', JSON.stringify(lock));
    await lab.exec('n1', ['cibadmin', '--create', '--scope', 'crm_config', '--xml-text', xml]);
    await site().poll('n3 says that it has removed the lock', async () =>
      (await lab.exec('n3', ['journalctl', '--unit', 'minime-agent.service'])).includes(
        'removed the cluster lock',
      ),
    );
    expect(await lab.exec('n1', ['cibadmin', '--query', '--scope', 'crm_config'])).not.toContain(
      'failover-lock',
    );
  });
}
