import type { Finding } from '../../../../src/contract/finding.ts';
import type { FindingId } from '../../../../src/contract/findingIds.ts';

type Details = Partial<Pick<Finding, 'host' | 'subject'>>;
type Explained = Details & Pick<Required<Finding>, 'cause' | 'remedy'>;

export const good = (id: FindingId, title: string, details: Details = {}): Finding => ({
  id,
  severity: 'ok',
  title,
  ...details,
});

export const bad = (id: FindingId, title: string, details: Explained): Finding => ({
  id,
  severity: 'error',
  title,
  ...details,
});

export const doubtful = (id: FindingId, title: string, details: Explained): Finding => ({
  id,
  severity: 'warning',
  title,
  ...details,
});
