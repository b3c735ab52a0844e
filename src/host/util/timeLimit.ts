/**
 * Calls `expired` after this time. If the whole machine stands still meanwhile, what we wait for still has half of the
 * time afterwards: one timer alone would be over before an answer could even be read.
 */
export function timeLimit(ms: number, expired: () => void): { cancel: () => void } {
  let timer = setTimeout(() => {
    timer = setTimeout(expired, ms / 2);
  }, ms / 2);
  return { cancel: () => clearTimeout(timer) };
}
