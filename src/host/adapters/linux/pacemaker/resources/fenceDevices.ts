import { toErrorInfo } from '../../../../../contract/errors.ts';
import type { FenceDevices } from '../../../../../contract/host-api/hostProtocol.ts';
import { attribute, child, children, type XmlElement } from '../../../../../util/xml.ts';
import type { Runner } from '../../../../ports/runner.ts';

/** The monitor timeout that deployment sets for fence devices. */
const askTimeoutMs = 60_000;

/** Ids of the fence resources in Pacemaker's `<configuration>`, including those in groups and clones. */
export function fenceDevicesIn(configuration: XmlElement): string[] {
  return stonithIn(child(configuration, 'resources'));
}

function stonithIn(node: XmlElement | undefined): string[] {
  const own = children(node, 'primitive').filter((primitive) => attribute(primitive, 'class') === 'stonith');
  const containers = ['group', 'clone'].flatMap((name) => children(node, name));
  return [...own.map((primitive) => attribute(primitive, 'id')), ...containers.flatMap(stonithIn)];
}

/** Queries each device through this host, which may not be allowed to use all of them. */
export async function askFenceDevices(
  runner: Runner,
  { fenceDevices, properties }: { fenceDevices: readonly string[]; properties: ReadonlyMap<string, string> },
): Promise<FenceDevices> {
  const devices = await Promise.all(
    fenceDevices.map(async (name) => {
      try {
        await runner.must(['stonith_admin', '--query', name], { timeoutMs: askTimeoutMs });
        return { name, answers: true };
      } catch (error) {
        // A device that hangs must not hide the answers of the others.
        return { name, answers: false, reason: toErrorInfo(error).message };
      }
    }),
  );
  return { devices, watchdog: properties.get('have-watchdog') === 'true' };
}
