export const MiB = 2 ** 20;
export const GiB = 2 ** 30;

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;
