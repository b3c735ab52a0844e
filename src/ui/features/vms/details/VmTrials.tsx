import type { Finding } from '../../../../contract/finding.ts';
import type { TriedOn } from '../../../../health/site/vmObstacles.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { texts } from '../texts/page.ts';
import { texts as states } from '../texts/states.ts';
import { triedAt } from './trialWords.ts';

const words = texts.details;

/** What each other host found in a trial start of the VM. */
export function VmTrials({ row, restarts }: { row: VmRow; restarts: boolean }) {
  const { name, tried, untried } = row;
  const now = useNow();
  const leftOut = [...new Set(tried.flatMap(({ trial }) => trial.leftOut))];
  return (
    <>
      {tried.map(({ host, trial }) =>
        trial.obstacles.length === 0 ? (
          <div key={host}>
            {/* A passed trial must not look like protection if the VM would stay down for another reason. */}
            {restarts ? (
              <Status tone="ok">{words.canStart(host, triedAt(trial.at, now))}</Status>
            ) : (
              <Status tone="info">{words.nothingElse(host, triedAt(trial.at, now))}</Status>
            )}
          </div>
        ) : (
          <FindingList key={host} findings={findingsOf(name, { host, trial })} />
        ),
      )}
      {untried.length === 0 ? null : <Status tone="waiting">{words.notTriedOn(untried)}</Status>}
      {leftOut.length === 0 ? null : <div className="mm-dim">{words.cannotShow(leftOut)}</div>}
    </>
  );
}

const findingsOf = (vm: string, { host, trial }: TriedOn): Finding[] =>
  trial.obstacles.map(({ title, cause, remedy }) => ({
    id: 'vm-trial-failed',
    severity: 'warning',
    host,
    subject: vm,
    title: states.trials.notOnBecause(host, title),
    ...(cause === undefined ? {} : { cause }),
    ...(remedy === undefined ? {} : { remedy }),
  }));
