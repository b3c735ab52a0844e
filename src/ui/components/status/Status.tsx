import {
  BanIconConfig,
  CheckCircleIconConfig,
  ExclamationCircleIconConfig,
  ExclamationTriangleIconConfig,
  InfoCircleIconConfig,
  InProgressIconConfig,
  MinusCircleIconConfig,
  OutlinedClockIconConfig,
  QuestionCircleIconConfig,
} from '@patternfly/react-icons';
import type { ReactNode } from 'react';

/**
 * What a status means to the admin. Each tone has an icon of its own shape, so colour is never the only sign.
 */
export type Tone =
  'ok' | 'info' | 'warning' | 'error' | 'unknown' | 'off' | 'working' | 'waiting' | 'refused';

interface Glyph {
  width: number;
  height: number;
  svgPathData: string;
}

const glyphs: Record<Tone, { icon: Glyph }> = {
  ok: CheckCircleIconConfig,
  info: InfoCircleIconConfig,
  warning: ExclamationTriangleIconConfig,
  error: ExclamationCircleIconConfig,
  unknown: QuestionCircleIconConfig,
  off: MinusCircleIconConfig,
  // Not animated on purpose: a screen of spinning icons costs a CPU core on a remote desktop and adds no
  // information.
  working: InProgressIconConfig,
  waiting: OutlinedClockIconConfig,
  refused: BanIconConfig,
};

/**
 * PatternFly's icon drawing without its component, which creates seven elements per icon. A long list has
 * hundreds of icons, and the browser styles and lays out each of them during scrolling.
 */
export function StatusIcon({ tone, label }: { tone: Tone; label?: string }) {
  const { width, height, svgPathData } = glyphs[tone].icon;
  const naming = label === undefined ? { 'aria-hidden': true } : { role: 'img', 'aria-label': label };
  return (
    <svg className={`mm-glyph mm-tone-${tone}`} viewBox={`0 0 ${width} ${height}`} {...naming}>
      <path d={svgPathData} />
    </svg>
  );
}

/** Icon and word. The word carries the meaning; the icon makes it quick to find. */
export function Status({ tone, children }: { tone: Tone; children: ReactNode }) {
  return (
    <span className={`mm-status mm-status-${tone}`}>
      <StatusIcon tone={tone} />
      {/* The span keeps the gap between icon and word from separating the parts of longer content. */}
      {typeof children === 'string' ? children : <span>{children}</span>}
    </span>
  );
}
