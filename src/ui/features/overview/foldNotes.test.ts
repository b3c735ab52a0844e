import { describe, expect, it } from 'vitest';
import type { Finding } from '../../../contract/finding.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import { foldNotes } from './foldNotes.ts';

const problem = (
  host: string,
  finding: Partial<Finding> = {},
  staleSince: number | null = null,
): Problem => ({
  key: `${host} ${finding.id ?? 'clock'}`,
  finding: { id: 'clock', severity: 'info', title: 'The clock is not synchronised.', host, ...finding },
  clusterKey: 'c',
  hostId: host,
  staleSince,
});

describe('folding of notes', () => {
  it('merges equal notes of several hosts into one that names the hosts', () => {
    const folded = foldNotes([problem('n1'), problem('n2', {}, 50), problem('n3', {}, 40)]);
    expect(folded).toEqual([
      {
        ...problem('n1'),
        finding: { ...problem('n1').finding, host: 'n1, n2, n3' },
        hostId: null,
        staleSince: 40,
      },
    ]);
  });

  it('leaves a single note as it is, with a link to its host', () => {
    expect(foldNotes([problem('n1')])).toEqual([problem('n1')]);
  });

  it('does not merge different notes, or anything worse than a note', () => {
    const apart = [
      problem('n1', { cause: 'No NTP service.' }),
      problem('n2'),
      problem('n1', { id: 'disk', severity: 'warning' }),
      problem('n2', { id: 'disk', severity: 'warning' }),
    ];
    expect(foldNotes(apart)).toEqual(apart);
  });
});
