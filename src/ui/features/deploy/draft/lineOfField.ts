import type { texts } from '../texts/index.ts';
import type { InputStep } from './toSpec.ts';

/** A line of the proposal. */
export type LineId = keyof typeof texts.lines.titles;

/** The line that a field belongs to. The names of the fields are those of `fieldNames`. */
export function lineOfField(step: InputStep, field: string): LineId {
  switch (step) {
    case 'hosts':
      return 'hosts';
    case 'network':
      return field === 'clusterName' || field.startsWith('nodeName') ? 'name' : 'links';
    case 'storage':
      return field.startsWith('sharedFolder') ? 'folder' : 'quorumDisks';
    case 'fencing':
      if (field === 'witness') return field;
      return field.startsWith('watchdog') ? 'watchdog' : 'fencing';
  }
}
