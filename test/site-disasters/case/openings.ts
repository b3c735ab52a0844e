import type { Dice } from './dice.ts';
import { parseSequence, type Sequence } from './sequence.ts';

const restoredElsewhere = '1s kill n3; 30s restore web n1 shared no newest; done boot n3';
/** The others boot, miss n3, and fence it in vain, since its SBD has stopped. */
const fencedButAlive = '1s stop-engine n3; 3s split n3; 0s reset n1; 0s reset n2';

/**
 * Steps that lead up to a guard, which chance alone seldom reaches. A case that begins with one of them gets its traits
 * besides the drawn ones, and goes on with drawn steps.
 */
const openingsByKind: Record<string, Record<string, string>> = {
  plain: {
    'an outdated copy does not start': `local; ${restoredElsewhere}; 30s start web n3`,
    'an outdated copy is not backed up': `local; ${restoredElsewhere}; 45s back-up web n3`,
    'a minority writes no record':
      'local; 1s fencing-fails n1; 0s split n1; 0s kill n3; 20s restore web n1 shared at-once newest',
    'a heartbeat outweighs a fencing': 'no-locks; 1s stop-engine-unseen n3; 45s sync n1',
    'a heartbeat outweighs an admin':
      'no-locks careless; 1s fencing-fails n3; 0s split n3; 30s confirm-off n3',
    'a host that returns ends a restore':
      'local; 1s kill n3; 30s restore web n1 shared when-complete newest; 1s boot n3',
    'a host in maintenance starts no VM':
      'local; 1s kill n3; 30s restore web n1 shared when-complete newest; 3s maintenance n1',
    'VMs come home after a maintenance': 'plain; 1s maintenance n3; 70s end-maintenance n3',
    'a guest hangs': 'agents; 1s guest-hangs web n3',
    'a guest has hung for long': 'agents restart-hung; 1s guest-hangs web n3; 110s sync n1',
  },
  replica: {
    'a replica beyond its limit does not start':
      'plain; 1s disk-full n1; 0s disk-full n2; 150s kill n3; 0s mend disk-full n1; 0s mend disk-full n2',
    'an admin starts a replica that no failover wants':
      'witness; 1s shut-down web n3; 30s kill n3; 70s start-replica web n1',
    'no failover without a pledge': `shares-nothing; ${fencedButAlive}; 70s sync n1`,
    'an earlier holder of a quorum disk is refused':
      'shares-nothing; 1s stop-engine-unseen n3; 30s shut-down web n3; 20s mend stop-engine-unseen n3',
    'a replica on a disk that was set back does not start': 'witness; 45s older-data-disk n1; 12s kill n3',
    'a replica waits for its disk': 'witness; 1s late-data-disk n1; 70s mend late-data-disk n1; 20s kill n3',
    'a living host hands a VM over': 'witness; 1s dead-data-disk n3; 70s start-replica web n1',
    'an admin starts old disks':
      'witness; 1s disk-full n3; 0s kill n3; 30s boot n3; 70s kill n1; 1s mend disk-full n3; 70s start-old-disks web n3',
    'a guest with a replica has hung for long': 'agents restart-hung; 1s guest-hangs web n3; 110s sync n1',
    'old disks do not start': 'plain; 1s kill n3; 30s boot n3; 7s start web n3',
    'an admin is wrong about a silent host': `shares-nothing careless; ${fencedButAlive}; 70s confirm-off n3`,
  },
  esxi: {
    'a lock outweighs an admin': 'protected careless; 1s unplug e1; 45s confirm-off e1',
    'an outdated copy does not start':
      'local protected; 1s kill e1; 70s restore-to-esxi web e2 local newest; done boot e1; 45s start web e1',
    'an admin restores a VM that runs':
      'careless; 1s unplug e1; 70s restore web n1 shared at-once newest; done mend unplug e1',
    'a VM that is left off gets no all-clear': 'local protected; 1s kill e1; 100s leave-off web',
    'no failover to KVM without a fencing': 'local protected to-kvm; 1s unplug e1; 70s sync n1',
  },
  'esxi-replica': {
    'no replica starts without a fencing': 'plain; 1s unplug e1; 70s start-replica web n1',
    'an admin starts a replica that no failover wants':
      'boards; 1s force-off web e1; 300s kill e1; 200s start-replica web n1',
    'old files do not start': 'boards; 1s kill e1; 70s boot e1; 45s start web e1',
  },
};

const stopped = '1s site-stop n1 300s 2s';
const lastOfThree = '1s kill n2; 0s kill n3; 45s confirm-off n2; done confirm-off n3';

/** The same for the routine of a site of any kind. */
const routines: Record<string, string> = {
  'a pause outlasts a dead network': 'plain; 1s pause n1; done split-all; 30s mend split n1',
  'a pause does not end on a dead network': 'plain; 1s pause n1; done split n3; 3s resume n1 all',
  'a pause waits for a failover': 'plain; 1s kill n3; 5s pause n1',
  'a host dies in a pause': 'plain; 1s pause n3; done kill n3; 30s resume n1 without',
  'a host boots in a pause': 'plain; 1s pause n1; done reset n3',
  'the site stops by tiers': 'db tiers; 1s site-stop n3 300s 40s; 100s power-returns',
  'the time of a stop is up': 'db tiers; 1s site-stop n1 60s 100s',
  'the network fails in a stop': 'plain; 1s site-stop n1 300s 40s; 7s split-all',
  'a host is late after a stop': `plain; ${stopped}; 45s boot n1; 3s boot n2; 120s boot n3`,
  'a host stays off after a stop': `plain; ${stopped}; 45s boot n2; 12s boot n1`,
  'all hosts power off together': 'db tiers; 1s shut-down-all 40s; 100s power-returns',
  'all hosts power off in turn': 'plain; 1s shut-down-host n3; 3s shut-down-host n2; 20s shut-down-host n1',
  'the second host takes the quorum with it': 'db; 1s shut-down-host n2; 70s shut-down-host n3',
  'all hosts are updated': 'db; 70s update n2 with-kernel n1',
  'an update brings a broken QEMU': 'db; 70s update n3 broken-qemu n1',
  'an update meets a question': 'plain; 70s update n1 question n3',
  'the last of three goes on': `db; ${lastOfThree}`,
};

const routinesWithWitness: Record<string, string> = {
  'the survivor loses the witness briefly': 'witness; 1s kill n3; 30s witness-hiccup 7s',
  'the survivor loses the witness for long': 'witness; 1s shut-down-host n1; 12s lose-witness w',
  'the survivor boots': 'witness; 1s kill n3; 45s reset n1',
  'a host leaves while the witness is lost': 'witness; 1s lose-witness w; 12s shut-down-host n1',
  'the witness is lost in a pause': 'witness; 1s pause n1; done lose-witness w; 3s split n3',
};

const routinesWithEsxi: Record<string, string> = {
  'an ESXi host is late after a stop': `protected; ${stopped}; 70s boot n1; 0s boot n2; 0s boot e2; 120s boot e1`,
  'an ESXi host stays off after a stop': `protected; ${stopped}; 70s boot e2; 0s boot n2; 0s boot n1`,
  'an ESXi host dies in a pause': 'protected; 1s pause n1; done kill e1; 45s resume n2 all',
};

export function drawOpening(dice: Dice, kind: string): Sequence {
  const ofRoutine = {
    ...routines,
    ...(kind === 'replica' && routinesWithWitness),
    ...(kind.startsWith('esxi') && routinesWithEsxi),
  };
  const share = dice.fraction();
  if (share >= 0.45) return parseSequence('plain');
  return parseSequence(dice.pick(Object.values(share < 0.3 ? (openingsByKind[kind] ?? {}) : ofRoutine)));
}
