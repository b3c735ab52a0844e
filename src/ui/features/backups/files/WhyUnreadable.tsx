import type { Unreadable } from '../../../../contract/backups/pointFiles.ts';
import { shownName } from './fileWords.ts';

/** Below a name: why it cannot be opened here, and what to do instead. */
export function WhyUnreadable({ why }: { why: Unreadable | undefined }) {
  if (why === undefined) return null;
  return <div className="mm-because">{shownName(`${why.cause} ${why.remedy ?? ''}`.trim())}</div>;
}
