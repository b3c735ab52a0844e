import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { countedVms } from '../../../../health/site/vmCounts.ts';
import type { EsxiHost } from '../../../../health/site/vmware.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ActionMenu, type ActionMenuItem } from '../../../components/ActionMenu.tsx';
import { HostName } from '../../../components/HostName.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { board, ofHost, stop } from '../texts/failover.ts';
import { probe as probeWords, hosts as words } from '../texts/hosts.ts';
import { esxiStatus, failoverStatus, probeStatus } from './esxiStatus.ts';

const { columns } = words;

export type HostDialog = 'probe' | 'set-up' | 'remove' | 'board' | 'stop' | 'confirm-off';

interface EsxiHostRowProps {
  host: EsxiHost;
  /** Where its details are. If set, the row leaves them out. */
  href: string | undefined;
  isEmbedded: boolean;
  open: (dialog: HostDialog) => void;
}

const percent = (part: number, whole: number): number => (whole === 0 ? 0 : (100 * part) / whole);

export function EsxiHostRow({ host, href, isEmbedded, open }: EsxiHostRowProps) {
  const { name, known, state, live, staleSince, copiedAt } = host;
  const isWorkstation = known.workstation !== undefined;
  const vms = countedVms(state?.vms ?? []);
  const status = esxiStatus(host);
  const probe = probeStatus(host);
  const failover = failoverStatus(host);
  const ofFailover: ActionMenuItem[] = [{ label: board.open, onClick: () => open('board') }];
  if (known.protected || known.stopped)
    ofFailover.push({ label: known.stopped ? stop.end : stop.begin, onClick: () => open('stop') });
  if (known.protected && host.silent)
    ofFailover.push({ label: ofHost.confirmOff, isDanger: true, onClick: () => open('confirm-off') });
  return (
    <Tr className={live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.host} modifier="breakWord">
        {href === undefined ? (
          <HostName name={name} />
        ) : (
          <a href={href}>
            <HostName name={name} width="half" />
          </a>
        )}
        {state === undefined || href !== undefined ? null : (
          <div className="mm-because" title={words.build(state.build, known.address)}>
            {words.product(state.product, state.version)}
            {isWorkstation ? '' : words.licence(state.freeLicence)}
          </div>
        )}
      </Td>
      <Td dataLabel={columns.state}>
        <Status tone={status.tone}>{status.word}</Status>
        {live || state === undefined ? null : (
          <div>
            <StaleBadge since={staleSince} />
          </div>
        )}
      </Td>
      <Td dataLabel={columns.cpu}>
        {state && <Meter value={percent(state.cpu.usedMhz, state.cpu.mhz)} label={words.cpuOf(name)} />}
      </Td>
      <Td dataLabel={columns.memory}>
        {state && (
          <Meter
            value={percent(state.memory.used, state.memory.total)}
            label={words.memoryOf(name)}
            text={words.free(formatBytes(Math.max(0, state.memory.total - state.memory.used)))}
            warnAt={92}
          />
        )}
      </Td>
      <Td dataLabel={columns.vms} modifier="nowrap">
        {state && live
          ? words.running(vms.filter(({ valid, power }) => valid && power === 'on').length, vms.length)
          : '–'}
      </Td>
      {href !== undefined ? null : (
        <>
          <Td dataLabel={ofHost.column}>
            <Status tone={failover.tone}>{failover.word}</Status>
            {known.board === undefined ? null : (
              <div className="mm-because" title={known.board.address}>
                {ofHost.board}
              </div>
            )}
          </Td>
          <Td dataLabel={columns.copied}>
            {copiedAt === undefined ? <span className="mm-dim">{words.notYet}</span> : <Age at={copiedAt} />}
          </Td>
          <Td dataLabel={columns.probe}>
            <Button
              variant="link"
              isInline
              aria-label={probeWords.label(name, probe.word)}
              onClick={() => open('probe')}
            >
              <Status tone={probe.tone}>{probe.word}</Status>
            </Button>
          </Td>
          <Td dataLabel={columns.actions} modifier="fitContent">
            <ActionMenu
              label={words.actionsOf(name)}
              size="sm"
              items={[
                { label: words.showProbe, onClick: () => open('probe') },
                ...ofFailover,
                {
                  ...{ label: words.setUpAgain, isDisabled: isEmbedded },
                  description: isWorkstation ? words.setUpWorkstationHint : words.setUpAgainHint,
                  onClick: () => open('set-up'),
                },
                { label: words.remove, isDanger: true, onClick: () => open('remove') },
              ]}
            />
          </Td>
        </>
      )}
    </Tr>
  );
}
