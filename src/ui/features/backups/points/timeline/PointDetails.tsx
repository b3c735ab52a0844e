import { Button } from '@patternfly/react-core';
import type { ReactNode } from 'react';
import type { PointView } from '../../../../../contract/backups/backupWork.ts';
import { inClearText, isGap } from '../../../../../contract/backups/leftOut.ts';
import type { RetentionRule } from '../../../../../contract/backups/retention.ts';
import { lockText } from '../../../../../contract/backups/vault.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { Pair } from '../../../../components/layout/Pair.tsx';
import { Status } from '../../../../components/status/Status.tsx';
import { Age } from '../../../../components/time/Age.tsx';
import { useNow } from '../../../../components/time/clock.ts';
import { momentWord } from '../../../../components/time/moment.ts';
import { ChangeMap } from '../../changes/ChangeMap.tsx';
import { texts } from '../../texts/index.ts';
import { DeleteButton, type PointActions, PointButtons } from '../PointButtons.tsx';
import { BootState, VerifiedState } from '../PointStates.tsx';
import { BootPicture } from './BootPicture.tsx';
import type { Slot } from './timeLine.ts';
import type { PointsOfVm } from './useScreen.ts';

const words = texts.timeLine;

interface PointDetailsProps {
  vm: string;
  slot: Slot;
  /** The rules that keep it. Undefined if no job backs up this VM. */
  rules: readonly RetentionRule[] | undefined;
  of: PointsOfVm;
  actions: PointActions;
}

/** Everything about the selected restore point, and what can be done with it. */
export function PointDetails({ vm, slot, rules, of, actions }: PointDetailsProps) {
  const { at, point, problem } = slot;
  const now = useNow();
  const moment = momentWord(at, now);
  if (point === undefined) {
    return (
      <div className="mm-point">
        <h3 className="mm-point-title">{moment}</h3>
        <Status tone="error">{texts.point.unusable}</Status>
        <p>{problem}</p>
        {actions.remove && <DeleteButton moment={moment} onClick={() => actions.remove?.(slot)} />}
      </div>
    );
  }
  return (
    <div className="mm-point">
      <div className="mm-point-head">
        <h3 className="mm-point-title">{moment}</h3>
        <span className="mm-dim">
          <Age at={at} /> {texts.point.on(point.host)}
        </span>
        <PointButtons point={point} actions={actions} isProminent />
      </div>
      <div className="mm-point-body">
        <dl className="mm-pairs">
          <Fact name={words.facts.guest}>
            {texts.point.consistency[point.consistency]}
            {[point.whyCrash && words.because(point.whyCrash), ...(point.warnings ?? [])]
              .filter(Boolean)
              .map((text) => (
                <div key={text} className="mm-because">
                  {text}
                </div>
              ))}
          </Fact>
          <Fact name={words.facts.blocks}>
            <VerifiedState point={point} />
            {point.verified === undefined ? (
              <Button variant="link" isInline className="mm-after" onClick={() => actions.verify(point)}>
                {texts.point.verify}
              </Button>
            ) : null}
          </Fact>
          <Fact name={words.facts.boot}>
            {point.boot === undefined ? (
              <>
                <span className="mm-dim">{words.notTested}</span>
                <Button variant="link" isInline className="mm-after" onClick={() => actions.testBoot(point)}>
                  {texts.point.testBoot}
                </Button>
              </>
            ) : (
              <>
                <BootState point={point} showScreen={actions.showScreen} />
                <div className="mm-because">{point.boot.text}</div>
              </>
            )}
          </Fact>
          <Fact name={words.facts.keeping}>
            {point.seal === undefined ? keepingWord(point, rules) : lockText(point.seal, now)}
            {point.usedBy.length === 0 ? null : (
              <div className="mm-because">{texts.point.usedBy(point.usedBy)}</div>
            )}
          </Fact>
          {point.disks.map((disk) => (
            <Fact key={disk.target} name={disk.target}>
              {words.storedOf(formatBytes(disk.stored), formatBytes(disk.size))}
              <ChangeMap disk={disk} />
              {disk.encrypted === true ? (
                <div className="mm-because">{inClearText([disk.target])}</div>
              ) : null}
              {disk.via === undefined ? null : (
                <div className="mm-because">{texts.point.readVia(disk.via)}</div>
              )}
              {disk.readAll === undefined ? null : (
                <div className="mm-because">{texts.point.readInFull(disk.readAll)}</div>
              )}
            </Fact>
          ))}
          {point.media?.map((name) => (
            <Fact key={name} name={name}>
              {words.medium}
            </Fact>
          ))}
          {point.leftOut?.map((each) => (
            <Fact key={each.target} name={each.target}>
              {isGap(each) ? <Status tone="warning">{words.leftOut}</Status> : words.leftOut}
              <div className="mm-because">{words.because(each.why)}</div>
            </Fact>
          ))}
        </dl>
        {point.boot === undefined ? null : (
          <BootPicture
            key={point.name}
            vm={vm}
            point={point}
            of={of}
            enlarge={() => actions.showScreen(point)}
          />
        )}
      </div>
    </div>
  );
}

function Fact({ name, children }: { name: string; children: ReactNode }) {
  return <Pair name={name}>{children}</Pair>;
}

function keepingWord({ kept }: PointView, rules: readonly RetentionRule[] | undefined): string {
  if (kept) return words.permanent;
  if (rules === undefined) return words.noJob;
  return rules.length === 0 ? words.notKept : words.keptAs(rules.map((rule) => words.rules[rule]));
}
