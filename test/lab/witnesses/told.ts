import type { Finding } from '../../../src/contract/finding.ts';
import type { Site } from '../failover/site.ts';

/** Waits until a connected host reports this problem of a failover. */
export async function untilProblem(site: Site, id: string, cause = ''): Promise<Finding> {
  let found: Finding | undefined;
  await site.until(`a host reports ${id} ${cause}`, ({ hosts }) => {
    found = hosts
      .flatMap(({ connection, sections }) =>
        connection.state === 'online' ? (sections.failover?.problems ?? []) : [],
      )
      .find((one) => one.id === id && (one.cause ?? '').includes(cause));
    return found !== undefined;
  });
  return found as Finding;
}

/** Waits for a notification of this test. Resolves with the seconds from the beginning of the test until it was made. */
export async function untilTold(site: Site, text: string, timerS = 0): Promise<number> {
  const find = () => site.mailbox.posted.find((one) => one.at >= site.since && one.text.includes(text));
  await site.poll(`the admins are told "${text}"`, async () => find() !== undefined, timerS);
  return ((find()?.at ?? 0) - site.since) / 1000;
}
