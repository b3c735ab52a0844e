import { basename, join } from 'node:path';
import type { GuestEvent, HypervisorEvent } from '../../../ports/hypervisor.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';
import type { KnownDefinitions } from './definitions/knownDefinitions.ts';
import { rewritesIn } from './definitions/rewrites.ts';
import { followEvents } from './events.ts';
import { libvirtPaths } from './paths.ts';
import type { Snapshots } from './snapshots/snapshots.ts';
import { isTrialFile, isTrialName } from './trial/mark.ts';

const { definitions: definitionFolder } = libvirtPaths;
/** A sync during a backup has saved its checkpoints, which are gone afterwards. All backups of this time share one report. */
const afterRewriteMs = 10_000;

/** Reports what changes in libvirt. Follows its events while there are listeners. */
export class LibvirtWatch {
  readonly #runner: Runner;
  readonly #known: KnownDefinitions;
  readonly #snapshots: Snapshots;
  readonly #onEvent: (event: HypervisorEvent) => void;
  readonly #listeners = new Set<(event: HypervisorEvent) => void>();
  /** Set while there are listeners. */
  #events: Watch | undefined;
  #lost = false;

  /** Calls `onEvent` before the listeners, and when it begins, since anything may have changed until then. */
  constructor(
    runner: Runner,
    known: KnownDefinitions,
    snapshots: Snapshots,
    onEvent: (event: HypervisorEvent) => void,
  ) {
    this.#runner = runner;
    this.#known = known;
    this.#snapshots = snapshots;
    this.#onEvent = onEvent;
  }

  get isActive(): boolean {
    return this.#events !== undefined;
  }

  /** True if the events ended and have not resumed. */
  get isLost(): boolean {
    return this.#lost;
  }

  add(listener: (event: HypervisorEvent) => void): Watch {
    this.#listeners.add(listener);
    if (this.#events === undefined) {
      this.#events = this.#follow();
      this.#known.begin();
      this.#onEvent({ kind: 'changed' });
    }
    if (this.#lost) queueMicrotask(() => listener({ kind: 'lost' }));
    return {
      stop: () => {
        this.#listeners.delete(listener);
        if (this.#listeners.size > 0) return;
        this.#events?.stop();
        this.#events = undefined;
        this.#lost = false;
        this.#known.stop();
      },
    };
  }

  #follow(): Watch {
    const tell = (event: HypervisorEvent): void => {
      this.#onEvent(event);
      for (const listener of [...this.#listeners]) listener(event);
    };
    const changed = (name: string | undefined, guest?: GuestEvent): void => {
      const uuid = this.#known.forgetNamed(name);
      tell({ kind: 'changed', ...(uuid === undefined ? {} : { uuid }), ...(guest && { guest }) });
    };
    const found = (): void => {
      if (!this.#lost) return;
      this.#lost = false;
      this.#known.begin();
      tell({ kind: 'found' });
    };
    const isRewrite = rewritesIn(definitionFolder);
    const names = new Set<string>();
    // Each pass of a replica rewrites the definition too, but leaves nothing to sync.
    const report = async (): Promise<void> => {
      const asked = [...names].map((name) => this.#snapshots.hadCheckpoints(name).catch(() => true));
      names.clear();
      if ((await Promise.all(asked)).includes(true)) tell({ kind: 'changed' });
    };
    const rewritten = (name: string): void => {
      if (names.size === 0) setTimeout(() => void report(), afterRewriteMs).unref();
      names.add(name);
    };
    return followEvents(
      this.#runner,
      {
        onEvent: (name, guest) => {
          if (!isTrialName(name)) changed(name, guest);
        },
        onFile: (folder, file) => {
          if (isTrialFile(file ?? '')) return;
          // libvirt renames such a file when it is complete, which is another event.
          if (folder === definitionFolder && file?.endsWith('.xml.new') === true) return;
          if (folder === definitionFolder && isRewrite(file ?? '')) rewritten(basename(file ?? '', '.xml'));
          else if (folder.startsWith(definitionFolder)) changed(file?.replace(/\.xml$/, ''));
          else tell({ kind: 'changed' });
        },
        onStart: found,
        onFollowing: () => changed(undefined),
        onLost: () => {
          this.#lost = true;
          this.#known.stop();
          tell({ kind: 'lost' });
        },
      },
      [definitionFolder, join(definitionFolder, 'autostart'), libvirtPaths.nvram, libvirtPaths.tpm],
    );
  }
}
