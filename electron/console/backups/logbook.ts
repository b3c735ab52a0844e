import type { DayRange, Logbook, LogPage } from '../../../src/contract/backups/logbook.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import type { HostCallResult } from '../../../src/contract/host-api/hostProtocol.ts';
import { limits } from '../../../src/contract/limits.ts';
import { ask, type MemberSession } from '../clusters/ask.ts';

type Answer = HostCallResult<'logbook.read'>;

async function readHost({ name, session }: MemberSession, range: DayRange): Promise<Answer> {
  const pages: LogPage[] = [];
  let after: string | undefined;
  for (let asked = 0; asked < limits.logbookAnswers.value; asked++) {
    const answer = await ask(session, 'logbook.read', { ...range, after });
    pages.push(...answer.pages);
    if (answer.next === undefined) return { ...answer, pages };
    after = answer.next;
  }
  throw new MinimeError({
    kind: 'invalid-input',
    host: name,
    message: `The logbook of ${name} is too large.`,
  });
}

/** Asks the connected hosts for their pages, and keeps the latest version of each. `members`: the names of all hosts. */
export async function readLogbook(
  online: readonly MemberSession[],
  members: readonly string[],
  range: DayRange,
): Promise<Logbook> {
  const answers = new Map<string, Answer>();
  const failures: string[] = [];
  await Promise.all(
    online.map((member) =>
      readHost(member, range).then(
        (answer) => answers.set(member.name, answer),
        (error: unknown) => failures.push(toErrorInfo(error).message),
      ),
    ),
  );
  const all = [...answers.values()];
  const [today] = all.map((answer) => answer.today).sort();
  if (today === undefined)
    throw new MinimeError({
      kind: 'unreachable',
      message: 'No host has sent its logbook of backups.',
      cause: failures[0] ?? 'No host is connected.',
      remedy: 'Connect to a host. If the hosts run an earlier release, choose "Update host program".',
    });
  const oldestFirst = all.flatMap(({ pages }) => pages).sort((one, other) => one.revision - other.revision);
  return {
    pages: [...new Map(oldestFirst.map((page) => [`${page.day} ${page.book}`, page])).values()],
    first: all.flatMap(({ first }) => first ?? []).sort()[0],
    today,
    silent: members.filter((name) => !answers.has(name)),
  };
}
