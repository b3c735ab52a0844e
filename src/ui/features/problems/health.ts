import type { Tone } from '../../components/status/Status.tsx';
import { texts } from '../../components/texts.ts';
import type { Health } from '../../store/selectors/problems/problems.ts';

export const healthTone: Record<Health, Tone> = {
  ok: 'ok',
  warning: 'warning',
  error: 'error',
  acknowledged: 'info',
  unknown: 'unknown',
};

export const healthWord: Record<Health, string> = texts.health;
