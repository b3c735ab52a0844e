import { existsSync, type FSWatcher, watch } from 'node:fs';
import { MinimeError } from '../../../../contract/errors.ts';
import type { GuestEvent } from '../../../ports/hypervisor.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';

/** Interval of checks whether libvirt is back. */
const retryMs = 500;
/** By then virsh follows the events, on a busy host the second time. */
const followingAfterMs = [5000, 20_000];

export interface EventListener {
  /** Called with the name of the VM. */
  onEvent(name: string, guest?: GuestEvent): void;
  /** We follow the events (again), provided that libvirt answers. */
  onStart(): void;
  /** Called some time after `onStart`: until virsh has connected, changes cause no event. */
  onFollowing(): void;
  /** The event stream ended: libvirt was stopped, or never ran. */
  onLost(): void;
  /**
   * A file in one of the watched folders changed. libvirt sends no event for autostart, nor when a guest
   * writes to its NVRAM.
   */
  onFile(folder: string, name: string | undefined): void;
}

/**
 * They change neither the state nor the definition of a VM. Each guest that follows a time server sets its
 * clock every 11 minutes.
 */
const idleEvents = ['rtc-change', 'graphics', 'migration-iteration'];
/** Nor does the end of a backup, which would cost a sync of all VMs for each one in a night. */
const isOfBackup = (event: string, details: string): boolean =>
  event === 'block-job' && details.startsWith('Backup for ');

/**
 * The VM that an event has changed. Lines look like: event 'lifecycle' for domain 'a "b" c': Started Booted
 */
export function domainOfEvent(line: string): string | undefined {
  const [, event = '', name, details = ''] = /event '([a-z-]+)' for domain '(.*)': (.*)/.exec(line) ?? [];
  return idleEvents.includes(event) || isOfBackup(event, details) ? undefined : name;
}

/** A watchdog that pauses its VM is reported as that pause. Source: virsh-domain-event.c. */
const guestEvents = new Map<string, GuestEvent['what'] | undefined>([
  ['lifecycle Crashed Panicked', 'panic'],
  ['lifecycle Crashed Crashloaded', 'crash-dump'],
  ['watchdog reset', 'watchdog-reset'],
  ['watchdog poweroff', 'watchdog-off'],
  ['watchdog shutdown', 'watchdog-off'],
  ['watchdog pause', undefined],
]);

export function guestEventOf(line: string): GuestEvent | undefined {
  const [, event, vm, details] = /event '(lifecycle|watchdog)' for domain '(.*)': (.*)/.exec(line) ?? [];
  const key = `${event} ${details?.trim()}`;
  const what = guestEvents.has(key) || event !== 'watchdog' ? guestEvents.get(key) : 'watchdog';
  return vm === undefined || what === undefined ? undefined : { vm, what };
}

/** Follows libvirt's events until stopped. Reconnects whenever they end. */
export function followEvents(runner: Runner, listener: EventListener, folders: readonly string[]): Watch {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  let connecting: NodeJS.Timeout[] = [];
  const stopConnecting = (): void => {
    for (const each of connecting) clearTimeout(each);
  };
  let follow: ReturnType<Runner['follow']> | undefined;
  const start = (): void => {
    follow = runner.follow(['virsh', '--connect', 'qemu:///system', 'event', '--all', '--loop'], (line) => {
      const name = domainOfEvent(line);
      if (name !== undefined) listener.onEvent(name, guestEventOf(line));
    });
    listener.onStart();
    connecting = followingAfterMs.map((ms) => setTimeout(() => listener.onFollowing(), ms).unref());
    void follow.ended.then(() => {
      if (stopped) return;
      stopConnecting();
      listener.onLost();
      timer = setTimeout(startWhenServed, retryMs);
    });
  };
  const startWhenServed = (): void => {
    void isServed(runner).then((served) => {
      if (stopped) return;
      if (served) start();
      else timer = setTimeout(startWhenServed, retryMs);
    });
  };
  start();
  const files = watchFolders(folders, (folder, name) => listener.onFile(folder, name));
  return {
    stop: () => {
      stopped = true;
      clearTimeout(timer);
      stopConnecting();
      follow?.stop();
      files.stop();
    },
  };
}

/**
 * After a loss we connect only if the service is running: connecting to its socket would start a libvirt that
 * an admin has just stopped. systemd restarts a service that crashed.
 */
async function isServed(runner: Runner): Promise<boolean> {
  try {
    const units = ['libvirtd.service', 'virtqemud.service'];
    return (await runner.run(['systemctl', 'is-active', '--quiet', ...units])).code === 0;
  } catch (error) {
    if (error instanceof MinimeError) return false;
    throw error;
  }
}

/**
 * libvirt creates a folder when it first needs it, so we look for missing ones at every change in another
 * folder.
 */
function watchFolders(
  folders: readonly string[],
  onChange: (folder: string, file: string | undefined) => void,
): Watch {
  const watchers = new Map<string, FSWatcher>();
  const watchMissing = (): void => {
    for (const folder of folders) {
      if (watchers.has(folder) || !existsSync(folder)) continue;
      const watcher = watch(folder, { persistent: false }, (_event, file) => {
        watchMissing();
        onChange(folder, file ?? undefined);
      });
      watcher.on('error', () => {
        watcher.close();
        watchers.delete(folder);
      });
      watchers.set(folder, watcher);
    }
  };
  watchMissing();
  return {
    stop: () => {
      for (const watcher of watchers.values()) watcher.close();
    },
  };
}
