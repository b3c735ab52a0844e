import type { UnfencedHost } from '../../../health/site/failovers.ts';
import { count } from '../../../util/words.ts';

interface Words {
  title: string;
  body: string;
}

/** Shown while the VMs of a host must not start elsewhere, because the host is not confirmed to be off. */
const waiting: Record<UnfencedHost['fencing'] | 'overdue', (host: string) => Words> = {
  'under-way': (host) => ({
    title: `${host} has failed. Its VMs restart elsewhere once it is fenced`,
    body: 'You don’t need to do anything.',
  }),
  overdue: (host) => ({
    title: `${host} has failed, and fencing it takes longer than expected`,
    body: `The cluster keeps trying. If this lasts, power ${host} off, check that it really is off, then confirm it here.`,
  }),
  failed: (host) => ({
    title: `${host} has failed and could not be fenced. Its VMs restart only after you confirm that it is off`,
    body: `If ${host} still runs, starting its VMs elsewhere would destroy their disks. Power ${host} off, check that it really is off, then confirm it here. The cluster keeps trying to fence it.`,
  }),
  'no-quorum': (host) => ({
    title: `${host} is out of reach, and the hosts that are left have no quorum. They restart no VM`,
    body: 'Bring back hosts, or the links to them, until they have more than half of the votes. If they cannot come back, see the problem about the quorum below.',
  }),
  left: (host) => ({
    title: `${host} left the cluster and may still be running. Its VMs need your decision`,
    body: `Its cluster engine was stopped without a shutdown, so ${host} was not fenced, and it does not answer. Start the engine there again. If ${host} is off, confirm it here, and its VMs restart elsewhere.`,
  }),
  'runs-on': (host) => ({
    title: `${host} left the cluster but still runs its VMs. They are not protected`,
    body: 'Its cluster engine has stopped. Until it runs again, these VMs do not restart elsewhere if the host fails.',
  }),
  alive: (host) => ({
    title: `${host} is cut off from the network, but alive`,
    body: `Repair its network, and start its cluster engine if that has stopped. To restart its VMs elsewhere instead, power ${host} off.`,
  }),
  unproved: (host) => ({
    title: `${host} is reported as fenced, but may still be running. Its VMs need your decision`,
    body: `Power ${host} off, check that it really is off, then confirm it here.`,
  }),
  awaited: (host) => ({
    title: `No VM starts until ${host} is back`,
    body: `After a power cut, neither of two hosts starts VMs alone: the other one could already be running them. Switch ${host} on, and all VMs start. If ${host} cannot come back, power it off and confirm that here.`,
  }),
};

/** `who` lists the hosts ("n1 and n2"), `hosts` is their number. */
const title = {
  failed: (who: string, when: string) => (when === '' ? `${who} failed` : `${who} failed ${when}`),
  restarting: (failed: string, hosts: number, running: string) =>
    `${failed}. Restarting ${hosts === 1 ? 'its' : 'their'} VMs: ${running}`,
  interrupted: (failed: string, hosts: number, running: string) =>
    `${failed}, and restarting ${hosts === 1 ? 'its' : 'their'} VMs was interrupted: ${running}`,
  down: (who: string, hosts: number) => `${who} ${hosts === 1 ? 'is' : 'are'} down`,
  drill: (text: string) => `Drill: ${text}`,
  running: (running: number, all: number) => `${running} of ${all} running`,
  atTime: (time: string) => `at ${time}`,
};

const facts = {
  fenced: (when: string) => `Fenced ${when}`,
  runningAgain: (running: number, all: number) => `${running} of ${count(all, 'VM')} running again`,
  lost: (vms: number, time: string) => `${count(vms, 'VM')} lost up to ${time} of writes`,
  noVms: 'It ran no VMs',
  runningOn: (host: string, vms: string) => `Running on ${host}: ${vms}.`,
  more: (vms: number) => `${vms} more`,
  down: (vms: number) => (vms === 1 ? '1 VM is down' : `${vms} VMs are down`),
  took: (duration: string) => `Took ${duration}`,
  downAtMost: (duration: string) => `Down for at most ${duration}, plus the guests’ boot`,
  downFor: (duration: string) => `Down for ${duration} so far`,
  progress: 'View progress',
  record: 'Full record',
  fencing: (host: string, elapsedS: number, expectedS: number) =>
    `Fencing ${host}: ${elapsedS} s of about ${expectedS} s`,
  vmsWaiting: (vms: number) => `${count(vms, 'VM')} waiting`,
  consequences: (problems: number) => count(problems, 'related problem'),
};

/** What comes next. */
const next = {
  handledBy: (host: string) => `${host} is handling the failover, which continues even if you close Minime.`,
  anotherHost: 'Another host',
  interrupted:
    'No connected host is working on the failover. The next host that gets the quorum disk finishes it.',
  gone: 'If VMs ran there, they restart elsewhere within seconds, unless the policy leaves them down.',
  notBegun: 'The failover of its VMs has not begun. The other problems may say why.',
  noQuorum: 'This part of the cluster has no quorum, so nothing restarts. Bring hosts back.',
  afterDrill: (who: string) => `Next: switch ${who} on, unless it is already booting.`,
  findOut: (who: string, hosts: number) =>
    `Next: find out why ${who} failed, then start or replace ${hosts === 1 ? 'it' : 'them'}.`,
  back: (who: string, hosts: number) => `${who} ${hosts === 1 ? 'is' : 'are'} back.`,
  homeAutomatically: 'VMs that moved return home automatically.',
  homeByYou: 'VMs that moved stay where they are until you move them home.',
  stay: 'VMs that moved stay where they are.',
  moveHome: (vms: number, host: string) => `Move ${count(vms, 'VM')} home to ${host}`,
  notMoved: (vm: string, reason: string) => `${vm} was not moved: ${reason.replace(/\.$/, '')}.`,
  moving: (host: string) => `Moving VMs to ${host}`,
};

/** VMs that are down. */
const vms = {
  title: 'VMs that are down',
  startOn: 'Start on…',
  startOnOf: (vm: string) => `Start on: ${vm}`,
  starting: 'starting',
  startingOn: (host: string) => `starting on ${host}`,
  byRule: 'left down by its rule',
  noReason: 'No reason is known.',
  more: (cause: string, seconds: number) =>
    seconds > 0 ? `${cause.replace(/\.$/, '')}, about ${seconds} s more.` : cause,
};

export const texts = { waiting, title, facts, next, vms };
