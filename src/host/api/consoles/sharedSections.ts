import type { HostStatus, SectionName } from '../../../contract/host-api/hostState.ts';
import type { Host } from '../../host.ts';
import { type SectionReaders, sectionReaders } from '../sectionReaders.ts';
import { readStatus } from '../status.ts';
import { HostMonitor, type SectionChange } from './monitor.ts';

type Follower = (change: SectionChange) => void;

/**
 * The sections of a host, read once for all consoles that follow them, and not at all while there are none.
 */
export class SharedSections {
  readonly #host: Host;
  readonly #readers: SectionReaders;
  readonly #followers = new Set<Follower>();
  #following: { monitor: HostMonitor; started: Promise<void> } | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.#readers = sectionReaders(host);
  }

  /** Reads all sections anew. */
  read(): Promise<HostStatus> {
    return readStatus(this.#host, this.#readers);
  }

  /** Resolves with the current status. Calls `onChange` with each change until `leave`. */
  async follow(onChange: Follower): Promise<HostStatus> {
    this.#followers.add(onChange);
    this.#following ??= this.#begin();
    const { monitor, started } = this.#following;
    await started;
    return monitor.status();
  }

  /** For a change that the monitor cannot notice by itself. */
  refresh(section: SectionName): void {
    this.#following?.monitor.refresh(section);
  }

  async leave(onChange: Follower): Promise<void> {
    this.#followers.delete(onChange);
    const following = this.#following;
    if (this.#followers.size > 0 || following === undefined) return;
    this.#following = undefined;
    await following.started.catch(() => undefined);
    await following.monitor.stop();
  }

  #begin(): { monitor: HostMonitor; started: Promise<void> } {
    const monitor = new HostMonitor(this.#host, this.#readers, (change) => {
      for (const tell of this.#followers) tell(change);
    });
    const started = monitor.start();
    // The next follower tries again.
    started.catch(() => {
      if (this.#following?.monitor === monitor) this.#following = undefined;
      void monitor.stop();
    });
    return { monitor, started };
  }
}
