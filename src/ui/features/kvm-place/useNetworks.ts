import { useState } from 'react';
import { kvmNetworkSchema, type VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { texts } from './texts.ts';

type Networks = VmwareSettings['networks'];
type Network = Networks[string];

export interface NetworksForm {
  /** `problem`: only after `read` has found one. */
  rows: (Network & { group: string; problem?: string | undefined })[];
  isRequired: boolean;
  /** What the admin has entered. */
  edits: [string, Network][];
  change: (group: string, to: Network) => void;
  /** What differs from the saved networks; null disconnects a port group. Undefined if a row is wrong. */
  read: () => Record<string, Network | null> | undefined;
}

/** The networks on KVM for these port groups, while the admin edits them. */
export function useNetworks(groups: readonly string[], saved: Networks, isRequired: boolean): NetworksForm {
  const [edits, setEdits] = useState<ReadonlyMap<string, Network>>(new Map());
  const [isRead, setRead] = useState(false);
  const before = new Map(Object.entries(saved));
  const problemOf = ({ kind, name }: Network): string | undefined =>
    (name.trim() === '' && !isRequired) || kvmNetworkSchema.safeParse({ kind, name: name.trim() }).success
      ? undefined
      : texts.missing;
  const rows = [...new Set(groups)]
    .filter((group) => group !== '')
    .map((group) => ({
      group,
      ...(edits.get(group) ?? before.get(group) ?? { kind: 'bridge' as const, name: '' }),
    }));
  return {
    rows: rows.map((row) => ({ ...row, problem: isRead ? problemOf(row) : undefined })),
    isRequired,
    edits: [...edits],
    change: (group, to) => setEdits((now) => new Map(now).set(group, to)),
    read() {
      setRead(true);
      if (rows.some((row) => problemOf(row) !== undefined)) return undefined;
      return Object.fromEntries(
        rows
          .filter(({ group }) => edits.has(group))
          .map(({ group, kind, name }) => [group, name.trim() === '' ? null : { kind, name: name.trim() }]),
      );
    },
  };
}
