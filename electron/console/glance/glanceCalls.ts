import { memberSession } from '../clusters/ask.ts';
import { type CallHandlers } from '../dispatch.ts';
import { type Sessions } from '../sessions/sessions.ts';
import { type RemoteHost } from '../ssh/remoteHost.ts';
import { readGlance } from './glance.ts';
import { readPlaces, reportedPlaces } from './places.ts';

const underWay = new WeakMap<RemoteHost, ReturnType<typeof readGlance>>();

/** Several panels ask at once, and would measure the load of each other. */
function glanceOnce(remote: RemoteHost, asRoot: boolean): ReturnType<typeof readGlance> {
  const reading = underWay.get(remote) ?? readGlance(remote, asRoot).finally(() => underWay.delete(remote));
  underWay.set(remote, reading);
  return reading;
}

export const createGlanceCalls = (
  sessions: Sessions,
): Pick<CallHandlers, 'hosts.glance' | 'hosts.places'> => ({
  async 'hosts.glance'({ hostId }) {
    const session = sessions.get(hostId);
    const { embedded, readOnly } = session.view().entry;
    return { glance: embedded ? null : await glanceOnce(session.remote(), readOnly !== true) };
  },
  async 'hosts.places'(host) {
    const session =
      'hostId' in host ? sessions.get(host.hostId) : memberSession(sessions, host.clusterId, host.node);
    const { entry, sections } = session.view();
    return entry.embedded || entry.readOnly
      ? reportedPlaces(sections.vms)
      : await readPlaces(session.remote());
  },
});
