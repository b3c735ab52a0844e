export const labName = process.env.MINIME_LAB ?? 'demo';

/** Sent from the journey to `main.ts` when a step begins. */
export interface StepMessage {
  title: string;
  /** True if there may be a lab to remove. */
  hasLab: boolean;
}

export const duration = (since: number): string => `${((Date.now() - since) / 1000).toFixed(1)} s`;

export const timedLine = (outcome: 'ok' | 'FAILED', since: number, text: string): string =>
  `${outcome.padEnd(6)} ${duration(since).padStart(8)}  ${text}`;

/** Prints what happens within a step. */
export const detail = (line: string): void => console.log(`${' '.repeat(19)}${line.trim()}`);

/** Runs a step, and prints a line with its time. */
export async function step<T>(title: string, work: () => Promise<T>, { hasLab = true } = {}): Promise<T> {
  const message: StepMessage = { title, hasLab };
  await new Promise((resolve) =>
    process.send === undefined ? resolve(null) : process.send(message, resolve),
  );
  const began = Date.now();
  try {
    const result = await work();
    console.log(timedLine('ok', began, title));
    return result;
  } catch (error) {
    console.log(timedLine('FAILED', began, title));
    throw error;
  }
}
