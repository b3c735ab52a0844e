import { Td, Tr } from '@patternfly/react-table';
import {
  decisionsFor,
  type KvmMove,
  type MovePhase,
  oldFilesText,
} from '../../../../contract/host-api/kvmMove.ts';
import type { KeeperView } from '../../../../contract/host-api/vmwareSection.ts';
import { formatDuration, formatSpan } from '../../../components/format.ts';
import { HostName } from '../../../components/HostName.tsx';
import { CellAction } from '../../../components/lists/CellAction.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { Status, type Tone } from '../../../components/status/Status.tsx';
import { Age, Since } from '../../../components/time/Age.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { moves as words } from '../texts/moves.ts';
import type { Decision } from './DecideDialog.tsx';

const { columns } = words;

const tones: Record<MovePhase, Tone> = {
  copying: 'working',
  ready: 'info',
  switching: 'working',
  starting: 'working',
  moved: 'ok',
  stopping: 'working',
  returning: 'working',
  failed: 'error',
};
const bootTones = { booted: 'ok', failed: 'error', unclear: 'unknown' } as const;

interface MoveRowProps {
  clusterKey: string;
  move: KvmMove;
  progress: KeeperView['progress'][string] | undefined;
  live: boolean;
  decide: (kind: Decision['kind']) => void;
}

export function MoveRow({ clusterKey: key, move, progress, live, decide }: MoveRowProps) {
  const { uuid, name, from, to, repository, phase, since, boot, notes = [], stuck, error } = move;
  const isWrong = stuck !== undefined || (phase === 'moved' && move.comparison?.outcome === 'differs');
  const label = words.phases[phase === 'stopping' && move.back?.step === 'undo' ? 'starting' : phase];
  const trouble = stuck ?? error;
  return (
    <Tr className={live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.vm} modifier="breakWord">
        {phase === 'moved' ? <a href={routeHref({ screen: 'vm', key, uuid })}>{name}</a> : name}
        <div className="mm-because">
          <HostName name={from} width="half" /> {words.to} <HostName name={to} width="half" />
        </div>
      </Td>
      <Td dataLabel={columns.phase} modifier="breakWord">
        <Status tone={!live ? 'unknown' : isWrong ? 'error' : tones[phase]}>
          {stuck === undefined ? label : words.stuck(label)}
        </Status>
        <span className="mm-dim mm-after">
          {phase === 'failed' ? (
            <Age at={since} />
          ) : progress?.share === undefined ? (
            <Since at={since} />
          ) : (
            <Meter value={100 * progress.share} warnAt={101} label={words.progress(name)} />
          )}
        </span>
        {progress && <div className="mm-because">{progress.step}</div>}
        {trouble && <div>{[trouble.message, trouble.cause, trouble.remedy].join(' ')}</div>}
        {phase === 'moved' && <div className="mm-because">{oldFilesText(move)}</div>}
        {notes.map((note) => (
          <div key={note} className="mm-because">
            {note}
          </div>
        ))}
      </Td>
      <Td dataLabel={columns.boot} modifier="breakWord">
        {boot === undefined ? (
          <span className="mm-dim">–</span>
        ) : (
          <>
            <a href={routeHref({ screen: 'restore-points', key, uuid, repository })} title={words.showScreen}>
              <Status tone={bootTones[boot.outcome]}>{words.boots[boot.outcome]}</Status>
            </a>
            {boot.outcome === 'booted' ? null : <div className="mm-because">{boot.text}</div>}
          </>
        )}
      </Td>
      <Td dataLabel={columns.downtime}>
        <Downtime move={move} />
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        <div className="mm-cell-actions">
          {decisionsFor(move).map((kind) => (
            <CellAction
              key={kind}
              text={words.actions[kind]}
              label={words.actionOf(words.actions[kind], name)}
              isDisabled={!live}
              onClick={() => decide(kind)}
            />
          ))}
        </div>
      </Td>
    </Tr>
  );
}

function Downtime({ move: { downtimeS, forecastS } }: { move: KvmMove }) {
  if (downtimeS !== undefined) {
    return (
      <>
        {formatDuration(1000 * downtimeS)}
        <div className="mm-because">{words.fromOff}</div>
      </>
    );
  }
  if (forecastS === undefined) return <span className="mm-dim">–</span>;
  return (
    <>
      {words.forecast(formatSpan(1000 * Math.ceil(forecastS)))}
      <div className="mm-because">{words.beyondGuest}</div>
    </>
  );
}
