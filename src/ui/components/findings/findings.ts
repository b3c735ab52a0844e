import type { ErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { Tone } from '../status/Status.tsx';
import { texts } from '../texts.ts';

const words = texts.error.asText;

export const findingTone: Record<Finding['severity'], Tone> = {
  ok: 'ok',
  info: 'info',
  warning: 'warning',
  error: 'error',
};

export const severityWord = texts.severities;

/** Everything known about an error, as text for a ticket or a chat. */
export function errorText(error: ErrorInfo): string {
  return [
    error.message,
    error.host === undefined ? null : words.host(error.host),
    error.cause === undefined ? null : words.cause(error.cause),
    error.remedy === undefined ? null : words.remedy(error.remedy),
    words.kind(error.kind),
    error.details === undefined ? null : words.details(error.details),
  ]
    .filter((line) => line !== null)
    .join('\n');
}

/** The same for a finding. */
export function findingText({ id, severity, title, host, cause, remedy }: Finding): string {
  return [
    `${severityWord[severity]}: ${title}`,
    host === undefined ? null : words.host(host),
    cause === undefined ? null : words.cause(cause),
    remedy === undefined ? null : words.remedy(remedy),
    words.id(id),
  ]
    .filter((line) => line !== null)
    .join('\n');
}
