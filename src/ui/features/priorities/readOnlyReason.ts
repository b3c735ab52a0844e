import type { PolicyInForce } from '../../store/selectors/policy.ts';
import { texts as pauseTexts } from '../pause/texts.ts';
import { texts } from './texts/screen.ts';

/** Why the policy is read-only. Null if it can be changed. */
export function readOnlyReason({ live, isPaused, from, section }: PolicyInForce): string | null {
  if (isPaused) return pauseTexts.readOnly;
  if (!live) return texts.readOnly.notConnected;
  if (from.connection.privilege === 'none') return texts.readOnly.noRoot(from.name);
  const broken = section.problems.find(
    ({ id, severity }) => severity === 'error' && !id.startsWith('notifications-'),
  );
  return broken === undefined ? null : `${broken.title.replace(/\.$/, '')}. ${broken.remedy ?? ''}`;
}
