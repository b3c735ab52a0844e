import { FormGroup } from '@patternfly/react-core';
import { type ReactNode, useId, useState } from 'react';
import { type OfferedObject } from '../../../../contract/backups/site.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { texts } from '../texts/index.ts';

/** What the admin has ticked or unticked, by key. All else is as proposed. */
export interface Ticks {
  has: (key: string, isProposed: boolean) => boolean;
  set: (key: string, isTicked: boolean) => void;
}

export function useTicks(): Ticks {
  const [changed, setChanged] = useState<ReadonlyMap<string, boolean>>(new Map());
  return {
    has: (key, isProposed) => changed.get(key) ?? isProposed,
    set: (key, isTicked) => setChanged((before) => new Map(before).set(key, isTicked)),
  };
}

export interface Choice {
  key: string;
  label: string;
  description?: string | undefined;
  isProposed: boolean;
}

export const isTicked = (ticks: Ticks, choice: Choice | undefined): boolean =>
  choice !== undefined && ticks.has(choice.key, choice.isProposed);

/** `children`: shown while it is ticked. */
export function Tick({ ticks, choice, children }: { ticks: Ticks; choice: Choice; children?: ReactNode }) {
  const isChecked = isTicked(ticks, choice);
  return (
    <Checkbox
      label={choice.label}
      description={choice.description}
      body={isChecked ? children : undefined}
      isChecked={isChecked}
      onChange={(checked) => ticks.set(choice.key, checked)}
    />
  );
}

export function TickGroup({ label, children }: { label: string; children: ReactNode }) {
  return (
    <FormGroup role="group" isStack label={label} fieldId={useId()}>
      {children}
    </FormGroup>
  );
}

export const objectChoice = ({ kind, name, summary, isProposed }: OfferedObject): Choice => ({
  key: `${kind}/${name}`,
  label: `${texts.recovery.objectKinds[kind]} ${name}`,
  description: summary,
  isProposed,
});

export const basicChoice = (uuid: string): Choice => ({
  key: `basic/${uuid}`,
  label: texts.recovery.basic,
  description: texts.recovery.basicMeaning,
  isProposed: false,
});

export function ObjectTicks({ ticks, objects }: { ticks: Ticks; objects: readonly OfferedObject[] }) {
  if (objects.length === 0) return null;
  return (
    <TickGroup label={texts.recovery.objects}>
      {objects.map(objectChoice).map((choice) => (
        <Tick key={choice.key} ticks={ticks} choice={choice} />
      ))}
    </TickGroup>
  );
}
