import type { Logger } from 'pino';
import { z } from 'zod';
import {
  type Operation,
  type OperationKind,
  operationSchema,
} from '../../../src/contract/console-api/operation.ts';
import type { JsonFile } from '../files/jsonFile.ts';

export const operationsFileSchema = z.object({ format: z.literal(1), operations: z.array(operationSchema) });
export type OperationsFile = z.infer<typeof operationsFileSchema>;
export const noOperations: OperationsFile = { format: 1, operations: [] };

/** Saves operations, so that the next console can show those that were running as interrupted. */
export interface OperationsLog {
  /** Operations of earlier consoles, oldest first. None of them is running. */
  earlier: Operation[];
  /** Saves the result of `list` at the time of writing. Calls during a write are combined into one. */
  save(list: () => Operation[]): void;
  /** Resolves when everything has been saved. */
  settled(): Promise<void>;
}

export function createOperationsLog(
  initial: OperationsFile,
  { file, logger }: { file: JsonFile<OperationsFile>; logger: Logger },
): OperationsLog {
  let writing: Promise<void> | null = null;
  let wanted: (() => Operation[]) | null = null;

  const write = async () => {
    while (wanted !== null) {
      const operations = wanted();
      wanted = null;
      try {
        await file.write({ format: 1, operations });
      } catch (error) {
        // The operation itself continues, but the next console will not know about it.
        logger.warn({ err: error }, 'operations cannot be written down');
      }
    }
    writing = null;
  };

  return {
    earlier: initial.operations.map((operation) =>
      operation.endedAt === undefined ? interrupted(operation) : operation,
    ),
    save(list) {
      wanted = list;
      writing ??= write();
    },
    async settled() {
      await writing;
    },
  };
}

const lookAtVms = 'The hosts may have finished it alone. Look at the VMs before you run it again.';

/** What to do about interrupted operations that must not simply be run again. */
const remedies: Partial<Record<OperationKind, string>> = {
  'host-power':
    'The host may still be in maintenance, where it takes no VMs. Look at its page, and end the maintenance there once it is back.',
  drill:
    'The others start the VMs without Minime. See the history: running this again fences the host again.',
  'ha-pause': 'See on the Overview whether high availability is paused, and pause or resume it again.',
  'ha-resume': 'See on the Overview whether high availability is still paused, and resume it again.',
  'site-stop': 'The hosts that were told have gone on without Minime. See which are off.',
  'vm-power': lookAtVms,
  'vm-migration': lookAtVms,
  'vm-snapshot': lookAtVms,
};

/** How to show an operation whose console no longer exists. */
function interrupted(operation: Operation): Operation {
  const times = operation.steps.flatMap(({ startedAt, endedAt }) => [startedAt ?? 0, endedAt ?? 0]);
  return {
    ...operation,
    state: 'failed',
    endedAt: Math.max(operation.startedAt, ...times),
    steps: operation.steps.map((step) =>
      step.state === 'waiting' || step.state === 'running' ? { ...step, state: 'cancelled' } : step,
    ),
    error: {
      kind: 'cancelled',
      message: 'Minime was closed while this was in progress.',
      cause:
        'It was closed or crashed, or this machine went down. Steps that had begun on a host may be half done there.',
      remedy: remedies[operation.kind] ?? 'Run it again: completed steps are recognised and skipped.',
    },
  };
}
