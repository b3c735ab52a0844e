import type { ClusterTab } from '../../routes/routes.ts';
import { texts } from './texts.ts';

export interface Stop {
  title: string;
  text: string;
  tab: ClusterTab;
  /** The part of the screen to highlight: `tour` of its panel. */
  part?: string;
}

/** In the order in which the tour leads through them. */
export const stops: readonly Stop[] = [
  { ...texts.stops.problems, tab: 'overview', part: 'problems' },
  { ...texts.stops.readiness, tab: 'overview', part: 'readiness' },
  { ...texts.stops.priorities, tab: 'priorities' },
  { ...texts.stops.vms, tab: 'vms' },
  { ...texts.stops.history, tab: 'history' },
];
