import { timeLimit } from '../../../util/timeLimit.ts';

/** What the desktop allows this page to do. `unsupported`: it has no notifications. */
export type DesktopPermission = NotificationPermission | 'unsupported';

export const desktopPermission = (): DesktopPermission =>
  'Notification' in globalThis ? Notification.permission : 'unsupported';

/** Asks the admin for permission. Browsers show the question only right after a click. */
export async function askPermission(): Promise<DesktopPermission> {
  if (desktopPermission() === 'unsupported') return 'unsupported';
  return await Notification.requestPermission();
}

/** Electron passes no failure of the desktop on to the page. There, only the missing `show` event reveals one. */
const CONFIRM_MS = 10_000;

/** The newest of each tag. One that was replaced before it was shown has not failed. */
const waiting = new Map<string, { cancel(): void }>();

/**
 * Shows a desktop notification, if the admin has allowed them. It replaces an earlier one with the same `tag`.
 * `onResult` is called again if the desktop shows it late.
 */
export function showOnDesktop({
  tag,
  title,
  body,
  onClick,
  onResult,
}: {
  tag: string;
  title: string;
  body: string;
  onClick: () => void;
  onResult: (wasShown: boolean) => void;
}): void {
  if (desktopPermission() !== 'granted') return;
  const report = (wasShown: boolean): void => {
    limit.cancel();
    onResult(wasShown);
  };
  const limit = timeLimit(CONFIRM_MS, () => report(false));
  waiting.get(tag)?.cancel();
  waiting.set(tag, limit);
  try {
    const notification = new Notification(title, { tag, body });
    notification.addEventListener('show', () => report(true));
    notification.addEventListener('error', () => report(false));
    notification.addEventListener('click', () => {
      window.focus();
      notification.close();
      onClick();
    });
  } catch {
    // Some browsers have the interface but refuse to use it.
    report(false);
  }
}
