import { aborted, pause } from '../../util/time.ts';
import { carryOut, listen, loginOfRelay } from '../adapters/linux/machine/agentSocket.ts';
import { Agent } from '../agent/agent.ts';
import { holdOwnHomeIfAlone } from '../agent/heldHomes.ts';
import { allSent } from '../cluster/notify/send.ts';
import { configOf, type Host } from '../host.ts';
import { serve } from './consoles/consoleServer.ts';
import { SharedSections } from './consoles/sharedSections.ts';
import { answerFrom } from './healthStatus.ts';
import { keepTextfile } from './monitoring/textfile.ts';
import { mounterFor } from './mountForEngine.ts';
import { dispatch } from './peers/peerServer.ts';
import { sparingReaders } from './sparingReaders.ts';

const sendingMs = 5000;

/**
 * `vmcl agent`: runs the agent of a real host until `signal` is aborted. `cachedHost` is the same host as
 * consoles see it: while it is followed, it caches the state of libvirt, and it does not wake a libvirt that
 * was stopped. Starting VMs needs the current state, so `host` always asks libvirt anew.
 *
 * Both have the same cluster engine, which keeps its answers until an event reports a change, except those
 * that prove that a host is dead. Its whole state takes eight tools, and a failover looks at it every two
 * seconds.
 */
export async function runAgent(
  { host, cachedHost }: { host: Host; cachedHost: Host },
  { signal, die }: { signal: AbortSignal; die: () => void },
): Promise<void> {
  const { nodeName } = await configOf(host);
  await holdOwnHomeIfAlone(host);
  const agent = new Agent({
    host,
    cachedHost,
    self: nodeName,
    watch: (listener) => cachedHost.hypervisor.watch(listener),
    tell: (text) => host.log.info({}, text),
    die: (why) => {
      host.log.error({}, `ending the agent: ${why}`);
      die();
    },
  });
  host.agent = agent;
  cachedHost.agent = agent;
  const readers = sparingReaders(cachedHost);
  answerFrom(host, readers);
  const sections = new SharedSections(cachedHost);
  const mount = mounterFor(host, signal);
  // The agent itself answers consoles and other hosts, as `vmcl serve` and `vmcl dispatch` would.
  // `resources/host/bin/relay` sends these command lines.
  const door = await listen({
    handleCommand: (command) => carryOut(agent, command),
    openConversation: (asked) => {
      const peer = /^dispatch --peer ([\w-]+)$/.exec(asked)?.[1];
      if (peer !== undefined) return (socket) => dispatch(host, peer, socket, socket);
      const home = /^disk mount ([\w-]+)$/.exec(asked)?.[1];
      if (home !== undefined) return mount(home);
      // Consoles see the last known state, but the current one decides what they may do.
      const isReadOnly = asked === 'serve --read-only';
      const login = loginOfRelay(isReadOnly ? 'serve' : asked);
      return login && ((socket) => serve(host, socket, socket, { sections, isReadOnly, login }));
    },
  });
  await agent.begin();
  const metrics = keepTextfile(cachedHost, readers);
  await aborted(signal);
  metrics.stop();
  // What was noted is not sent again, but the VMs wait for the next agent.
  const sent = pause(host.clock, sendingMs, { woken: allSent() });
  await Promise.all([door.close(), agent.end(), sent]);
}
