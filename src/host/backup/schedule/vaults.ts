import { isDeepStrictEqual } from 'node:util';
import { type BackupSettings } from '../../../contract/backups/backup.ts';
import { type RepositoryView } from '../../../contract/backups/backupStatus.ts';
import { isVaultPlace, vaultNameOf } from '../../../contract/backups/vault.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import { type Finding } from '../../../contract/finding.ts';
import { dayMs, hourMs } from '../../../util/units.ts';
import { backupsFailingMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host } from '../../host.ts';
import { isPlausible } from '../../util/isPlausible.ts';
import { type VaultSettings, viewOfVault } from '../targets/vault/catalog/vault.ts';
import { readVaultSettings } from '../targets/vault/settings.ts';
import { BackupMemory, type VaultMemory } from './memory.ts';

const againMs = hourMs;
const probeMs = 7 * dayMs;
/** Storage that hangs must not end the upkeep for good. */
const patienceMs = 12 * hourMs;
const shownProblems = 10;

/** The daily upkeep of vaults. Each host extends the locks of its own VMs, and the first one checks everything. */
export class Vaults {
  readonly #host: Host;
  readonly #memory: BackupMemory;
  /** All by the name of the repository. */
  #known = new Map<string, { name: string; settings: VaultSettings }>();
  readonly #runs = new Map<string, { at: number; stop: AbortController | undefined }>();

  constructor(host: Host, memory: BackupMemory) {
    this.#host = host;
    this.#memory = memory;
  }

  /** Resolves with the repositories whose vault has changed. */
  async read({ repositories }: BackupSettings): Promise<string[]> {
    const before = this.#known;
    const now: typeof before = new Map();
    for (const { name: repository, folder } of repositories.filter((each) => isVaultPlace(each.folder))) {
      const name = vaultNameOf(folder);
      // The look at the repository reports why.
      const settings = await readVaultSettings(this.#host, name).catch(() => undefined);
      if (settings !== undefined) now.set(repository, { name, settings });
    }
    this.#known = now;
    const changed = [...now.keys()].filter((name) => !isDeepStrictEqual(now.get(name), before.get(name)));
    for (const name of changed.filter((each) => before.has(each))) {
      await this.#memory.noteVault(name, { tendedAt: undefined, confirmedAt: undefined });
      // Until the next probe, the console cannot call the vault locked, so that need not wait its turn.
      if (this.#runs.get(name)?.stop === undefined) this.#runs.delete(name);
    }
    return changed;
  }

  /** Call this often. `renewed`: the VMs of this host that a job copies there. Undefined while it cannot be reached. */
  advance(renewed: (repository: string) => string[] | undefined, onChange: () => Promise<void>): void {
    const { clock, log } = this.#host;
    for (const [repository, { name }] of this.#known) {
      const run = this.#runs.get(repository);
      const age = clock.elapsed() - (run?.at ?? Number.NEGATIVE_INFINITY);
      if (age > patienceMs) run?.stop?.abort();
      if (
        run?.stop !== undefined ||
        age < againMs ||
        !this.#isOlder(this.#memory.vault(repository).tendedAt, dayMs)
      )
        continue;
      const renew = renewed(repository);
      if (renew === undefined) continue;
      const stop = new AbortController();
      const at = clock.elapsed();
      this.#runs.set(repository, { at, stop });
      void this.#tend(repository, { name, renew }, stop.signal)
        .then(onChange)
        .catch((error: unknown) => log.warn({ error, vault: name }, 'cannot look after a vault'))
        .finally(() => this.#runs.set(repository, { at, stop: undefined }));
    }
  }

  stop(): void {
    for (const { stop } of this.#runs.values()) stop?.abort();
  }

  /** A vault has no size, and its survey tells what it stores. */
  shown(view: RepositoryView): RepositoryView {
    if (!isVaultPlace(view.folder)) return view;
    const { name, folder, id, size: stored, error } = view;
    const { checkedAt, confirmedAt: probedAt, isBypassed, disks, disk } = this.#memory.vault(name);
    const settings = this.#known.get(name)?.settings;
    return {
      name,
      folder,
      id,
      error,
      vault: settings && {
        ...viewOfVault(settings),
        stored,
        checkedAt,
        probedAt,
        isBypassed,
        disks,
        disk: id && disk,
      },
    };
  }

  /** Without a host, so that the cluster has each once. */
  problems(): Finding[] {
    return [...this.#known.keys()].flatMap((subject): Finding[] => {
      const { problems = [] } = this.#memory.vault(subject);
      if (problems.length === 0) return [];
      return [
        {
          id: 'vault-at-risk',
          severity: 'error',
          subject,
          title: titleOf(subject),
          cause: problems.join(' '),
          remedy:
            'See "vmcl backup vault check". This problem ends with the first daily check that finds nothing.',
        },
      ];
    });
  }

  async #tend(
    repository: string,
    what: { name: string; renew: string[] },
    signal: AbortSignal,
  ): Promise<void> {
    const { backupWork, engine, clock } = this.#host;
    const before = this.#memory.vault(repository);
    const { members, localNode } = await engine.state();
    const checks = members.every(({ name, online }) => !online || name >= (localNode ?? ''));
    const probes = checks && (before.isBypassed === true || this.#isOlder(before.confirmedAt, probeMs));
    const now = clock.now();
    const found = await backupWork.do('tend-vault', { ...what, checks, probes }, { signal }).then(
      ({ problems, untried, isBypassed }): VaultMemory => ({
        problems: [
          ...problems,
          // A host may be off for some days, which is no reason for an alarm.
          ...(untried !== undefined && this.#isOlder(before.confirmedAt ?? before.probedAt, 2 * probeMs)
            ? [`Its lock is not confirmed. ${untried}.`]
            : []),
        ].slice(0, shownProblems),
        tendedAt: now,
        failingSince: undefined,
        checkedAt: checks ? now : undefined,
        // A lock that has failed is probed until it holds.
        ...(probes && problems.length === 0 && untried === undefined && { probedAt: now, confirmedAt: now }),
        // The host that has the login may be the one that could not try.
        isBypassed: untried === undefined ? isBypassed : before.isBypassed,
      }),
      (error: unknown): VaultMemory => {
        const { failingSince = now } = before;
        return now - failingSince < dayMs
          ? { failingSince }
          : { problems: [`Its locks are neither checked nor extended. ${toErrorInfo(error).message}`] };
      },
    );
    await this.#memory.noteVault(repository, found);
    if (found.problems?.some((problem) => before.problems?.includes(problem) !== true) === true)
      notifyInBackground(this.#host, backupsFailingMessage(`${titleOf(repository)}.`, found.problems));
  }

  #isOlder(at: number | undefined, ms: number): boolean {
    const now = this.#host.clock.now();
    return at === undefined || now - at >= ms || !isPlausible(at, now);
  }
}

const titleOf = (name: string): string => `The vault ${name} needs attention`;
