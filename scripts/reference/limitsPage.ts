import { limits, shownLimit } from '../../src/contract/limits.ts';
import { page, table } from './markdown.ts';

export const limitsPage = (): string =>
  page(
    'Limits',
    'Limits on input that someone else may have written. Those of single fields are with the [settings](settings.md).',
    table(
      ['what', 'at most'],
      Object.values(limits).map((limit) => [limit.description, shownLimit(limit)]),
    ),
  );
