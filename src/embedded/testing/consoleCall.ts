import type { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import {
  type HostCallName,
  type HostCallParams,
  type HostCallResult,
  hostCalls,
} from '../../contract/host-api/hostProtocol.ts';
import { consoleHandlers } from '../../host/api/consoles/consoleServer.ts';
import { SharedSections } from '../../host/api/consoles/sharedSections.ts';
import { checkParams, type Handler } from '../../host/api/register.ts';
import type { Host } from '../../host/host.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import type { Boot } from '../world/boot.ts';

const unreachable = (host: string): MinimeError =>
  new MinimeError({ kind: 'unreachable', message: `${host} does not answer.`, host });

export const isUp = (cluster: EmbeddedCluster, name: string): boolean =>
  cluster.host(name).boot?.booted === true;

/** Throws `unreachable` if the host is not up. */
export function bootOf(cluster: EmbeddedCluster, name: string): Boot {
  const { boot } = cluster.host(name);
  if (boot?.booted !== true) throw unreachable(name);
  return boot;
}

/** Runs a program on a host, as over SSH. Rejects with `unreachable` if the host is not up, or dies meanwhile. */
export function onHost<T>(
  cluster: EmbeddedCluster,
  name: string,
  work: (host: Host) => Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    // The program stays, like the console's connection: a call may leave work behind.
    const { host, life } = cluster.program(bootOf(cluster, name));
    void work(host)
      .then(resolve, reject)
      .finally(life.onEnd(() => reject(unreachable(name))));
  });
}

/** A call of the console, with its real schemas and handler. Only the stream is left out, which needs real time. */
export function consoleCall<K extends HostCallName>(
  cluster: EmbeddedCluster,
  hostName: string,
  name: K,
  params: HostCallParams<K>,
): Promise<HostCallResult<K>> {
  return onHost(cluster, hostName, async (host) => {
    if (cluster.installations.of(hostName) === undefined) throw unreachable(hostName);
    const handlers = consoleHandlers(host, new SharedSections(host), () => undefined);
    // Each handler takes and returns what the schemas of its own call describe.
    const handler = handlers[name] as Handler<unknown, unknown>;
    const checked = checkParams(name, hostCalls[name].params as z.ZodType, params);
    const result = await handler(checked, {
      signal: new AbortController().signal,
      onProgress: () => undefined,
    });
    return hostCalls[name].result.parse(result) as HostCallResult<K>;
  });
}
