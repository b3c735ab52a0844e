import { expect, it } from 'vitest';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import { leaveEsxi } from './leaveEsxi.ts';

/** e1 answers with `trouble`, and e2 is well. */
async function leave(trouble: ErrorInfo['kind'] | 'no keeper', isProtected = false) {
  const removed: string[] = [];
  const findings: Finding[] = [];
  const remove = async (name: string) => {
    if (name === 'e1' && trouble !== 'no keeper') throw new MinimeError({ kind: trouble, message: 'No.' });
    removed.push(name);
  };
  const hosts = [{ name: 'e1' }, { name: 'e2', protected: isProtected || undefined }];
  const reporter = { step: () => undefined, finding: (found: Finding) => void findings.push(found) };
  const stopped = await leaveEsxi(
    { clusterId: 'ab12', hosts, remove: trouble === 'no keeper' ? null : remove },
    { reporter, signal: new AbortController().signal },
  ).catch((error: unknown) => toErrorInfo(error).kind);
  return { removed, findings, stopped };
}

it('names a host that does not answer and what to delete there, and cleans the others', async () => {
  expect(await leave('unreachable')).toMatchObject({
    removed: ['e2'],
    findings: [{ host: 'e1', cause: 'No.', remedy: expect.stringContaining('minime-ab12-key') }],
    stopped: undefined,
  });
});

it('stops while a backup runs, or failover is on', async () => {
  expect(await leave('busy')).toEqual({ removed: [], findings: [], stopped: 'busy' });
  expect(await leave('unreachable', true)).toEqual({ removed: [], findings: [], stopped: 'conflict' });
});

it('does not keep a cluster without quorum from being removed', async () => {
  expect(await leave('no keeper', true)).toMatchObject({
    findings: [{ host: 'e1' }, { host: 'e2' }],
    stopped: undefined,
  });
});
