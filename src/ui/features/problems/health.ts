import type { Health } from '../../../health/problems/problems.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from '../../components/texts.ts';

export const healthTone: Record<Health, Tone> = {
  ok: 'ok',
  warning: 'warning',
  error: 'error',
  acknowledged: 'info',
  unknown: 'unknown',
};

export const healthWord: Record<Health, string> = texts.health;
