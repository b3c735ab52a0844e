import type { Cluster } from '../../../health/site/clusters.ts';
import {
  type HeartbeatRow,
  heartbeatRows,
  type LinkReading,
  linkSummaries,
} from '../../../health/site/heartbeat.ts';
import { formatLatency } from '../../components/format.ts';
import { HostName } from '../../components/HostName.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status, StatusIcon } from '../../components/status/Status.tsx';
import { otherHeartbeats } from '../../store/selectors/otherHeartbeats.ts';
import { texts } from './texts.ts';

const words = texts.heartbeat;

/** Above this number of hosts, one line per link says more than a matrix. */
const MATRIX_HOSTS = 8;

export function HeartbeatPanel({ cluster }: { cluster: Cluster }) {
  const matrix = cluster.hosts.length <= MATRIX_HOSTS;
  const { transport } = cluster.view;
  const figures = transport === undefined ? words.figures : words.figuresOf(transport);
  return (
    <Panel title={words.title} summary={<span className="mm-dim">{figures}</span>}>
      {matrix ? <Matrix cluster={cluster} /> : null}
      <Summaries cluster={cluster} withFigures={!matrix} />
    </Panel>
  );
}

function Matrix({ cluster }: { cluster: Cluster }) {
  const rows = heartbeatRows(cluster);
  return (
    <div className="mm-scroll-x" tabIndex={0} role="region" aria-label={words.matrix}>
      <table className="mm-matrix">
        <caption className="pf-v6-screen-reader">{words.caption}</caption>
        <thead>
          <tr>
            <th scope="col">{words.corner}</th>
            {cluster.hosts.map(({ name }) => (
              <th key={name} scope="col">
                <HostName name={name} width="half" />
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <MatrixRow key={row.from} row={row} width={cluster.hosts.length} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function MatrixRow({ row, width }: { row: HeartbeatRow; width: number }) {
  return (
    <tr className={row.live ? '' : 'mm-stale'}>
      <th scope="row">
        <HostName name={row.from} width="half" />
        {row.live || row.cells === null ? null : (
          <div>
            <StaleBadge since={row.staleSince} />
          </div>
        )}
      </th>
      {row.cells === null ? (
        <td colSpan={width} className="mm-dim">
          {words.notReported}
        </td>
      ) : (
        row.cells.map((cell) => (
          <td key={cell.peer}>
            {cell.peer === row.from ? (
              <span className="mm-dim" aria-label={words.itself}>
                –
              </span>
            ) : (
              cell.links.map((reading) => <Reading key={reading.link} of={reading} live={row.live} />)
            )}
          </td>
        ))
      )}
    </tr>
  );
}

function Reading({ of: { link, reading }, live }: { of: LinkReading; live: boolean }) {
  const connected = reading?.connected === true;
  const tone = reading === null || !live ? 'unknown' : connected ? 'ok' : 'error';
  const word = reading === null ? words.noReading : connected ? words.connected : words.down;
  return (
    <div className="mm-reading">
      <span className="mm-dim">{link}</span>
      <StatusIcon tone={tone} label={live ? words.reading(link, word) : words.lastReading(link, word)} />
      <span>
        {reading?.latencyUs === undefined ? (
          word
        ) : (
          <>
            {formatLatency(reading.latencyUs).replace(' ms', '')}
            {reading.latencyMaxUs === undefined
              ? ''
              : ` / ${formatLatency(reading.latencyMaxUs).replace(' ms', '')}`}
          </>
        )}
      </span>
    </div>
  );
}

/** Number of broken pairs that a line names. */
const NAMED = 6;

/** A line per link, shared folder and serial cable. */
function Summaries({ cluster, withFigures }: { cluster: Cluster; withFigures: boolean }) {
  return (
    <ul className="mm-lines">
      {linkSummaries(cluster).map(({ link, connected, total, averageUs, worstUs, down }) => (
        <li key={link}>
          <Status tone={total === 0 ? 'unknown' : connected === total ? 'ok' : 'error'}>
            {[
              words.up(link, connected, total),
              ...(withFigures && averageUs !== null ? [words.average(formatLatency(averageUs))] : []),
              ...(withFigures && worstUs !== null ? [words.worst(formatLatency(worstUs))] : []),
            ].join(', ')}
          </Status>
          {down.length === 0 ? null : (
            <div className="mm-indent">
              {words.pairsDown(down.slice(0, NAMED), Math.max(0, down.length - NAMED))}
            </div>
          )}
        </li>
      ))}
      {otherHeartbeats(cluster).map((place) => (
        <li key={place.name}>
          <Status tone={place.silent.length > 0 ? 'error' : place.unknown.length > 0 ? 'unknown' : 'ok'}>
            {words.other(place)}
          </Status>
        </li>
      ))}
    </ul>
  );
}
