import { MinimeError } from '../../../../../contract/errors.ts';

/** `why`: completes "… is damaged:". */
export const damage = (why: string): MinimeError => new MinimeError({ kind: 'storage', message: why });
