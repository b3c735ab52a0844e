import type { PackageUpdate } from '../../contract/cluster/update.ts';
import type { RunResult } from './tools.ts';

/** What differs between apt, dnf and zypper. No command may ask a question. */
export interface Manager {
  /** The program by which it is recognised. */
  tool: string;
  refresh: readonly string[];
  download: readonly string[];
  /** Works with the lists that were fetched last. `parse` returns undefined if the command has failed. */
  list: {
    argv: readonly string[];
    parse(
      result: RunResult,
    ): { updates: PackageUpdate[]; removals: string[]; heldBack?: string[] | undefined } | undefined;
  };
  /** Tells what waits for a reboot, and what is half installed. `bootedAt` is in Unix milliseconds. */
  state: {
    argv: readonly string[];
    parse(stdout: string, bootedAt: number): { needsReboot: boolean; isUnfinished: boolean };
  };
  /** A script for `sh` that ends with 0 if it has installed everything. */
  install: string;
  /** What an admin types to do the same. */
  byHand: string;
}
