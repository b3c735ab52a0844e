import type { CopyLabel } from '../../../contract/vm/copies.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

/** Takes the place of the state: such a copy must never look like a healthy VM. */
export const copyStatus = (copy: CopyLabel, isOn: boolean): { tone: Tone; word: string } => ({
  tone: isOn || copy.standing === 'disputed' ? 'error' : 'warning',
  word: isOn ? `${texts.label(copy)}, ${texts.running}` : texts.label(copy),
});
