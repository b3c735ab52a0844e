import { toErrorInfo } from '../../../../contract/errors.ts';
import type { EngineTrouble } from '../../../ports/clusterEngine.ts';
import type { CachedValue } from '../../../util/cachedValue.ts';
import { CorosyncConfError, parseCorosyncConf } from './corosync/corosyncConf.ts';

/** Undefined if the file is invalid. The error is added to `trouble`. */
export function parseConf(
  text: string,
  trouble: EngineTrouble[],
): ReturnType<typeof parseCorosyncConf> | undefined {
  try {
    return parseCorosyncConf(text);
  } catch (error) {
    if (!(error instanceof CorosyncConfError)) throw error;
    trouble.push({ part: 'corosync.conf', message: error.message });
    return undefined;
  }
}

/**
 * If a tool fails, its part of the state is undefined and the error is added to `trouble`. The other parts
 * remain.
 */
export async function answer<T>(
  part: CachedValue<T>,
  name: EngineTrouble['part'],
  trouble: EngineTrouble[],
): Promise<T | undefined> {
  try {
    return await part.get();
  } catch (error) {
    trouble.push({ part: name, message: toErrorInfo(error).message });
    return undefined;
  }
}

/** False if Pacemaker is stopped or has just started. Any other error is added to `trouble`. */
export async function hasAnswer(cib: CachedValue<string>, trouble: EngineTrouble[]): Promise<boolean> {
  try {
    await cib.get();
    return true;
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    if (kind !== 'unreachable' && kind !== 'tool-failed') trouble.push({ part: 'pacemaker', message });
    return false;
  }
}

/** Ignores errors: another tool, which we ask as well, reports the reason. */
export async function optional<T>(part: CachedValue<T>): Promise<T | undefined> {
  try {
    return await part.get();
  } catch {
    return undefined;
  }
}
