import { expect, it, onTestFinished, vi } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { runSiteStop } from './siteStop.ts';

/** `answers`: for each connected host, the hosts that it cannot tell, or its error. A host that is told goes off. */
async function stop(answers: Record<string, string[] | MinimeError>) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const hosts = ['n1', 'n2', 'n3'];
  const [off, asked, findings] = [new Set(), [], []];
  const members = Object.entries(answers).map(([name, answer]) => {
    const call = async () => {
      asked.push(name);
      if (answer instanceof MinimeError) throw answer;
      for (const host of hosts) if (!answer.includes(host)) off.add(host);
      return { untold: answer };
    };
    const view = () => ({ connection: { state: off.has(name) ? 'reconnecting' : 'online' }, sections: {} });
    return { name, session: { view, vmcl: () => ({ call }) } };
  });
  const { signal } = new AbortController();
  const operation = { signal, step: () => undefined, finding: ({ title }) => findings.push(title) };
  const ended = runSiteStop({ hosts, members, request: { withinS: 60 } }, operation).catch(
    ({ message }) => message,
  );
  await vi.runAllTimersAsync();
  return { asked, findings, error: await ended };
}

it('itself tells a host that the others cannot reach', async () => {
  expect(await stop({ n1: ['n3'], n2: ['n3'], n3: ['n1', 'n2'] })).toEqual({
    asked: ['n1', 'n3'],
    findings: [],
  });
});

it('goes on with the next host if one refuses, and does not call a site off while that host is up', async () => {
  const tooOld = new MinimeError({ kind: 'unsupported', message: 'Its host program is too old.' });
  expect(await stop({ n1: tooOld, n2: ['n1'] })).toEqual({
    asked: ['n1', 'n2'],
    findings: [
      'n1 was not told to shut down.',
      'n3 was told to shut down, but is not connected to this console.',
    ],
    error: 'The site is not off: n1 did not take the order.',
  });
});
