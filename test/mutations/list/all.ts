import type { Mutation } from '../mutation.ts';
import { allIsWell } from './allIsWell.ts';
import { commands } from './commands.ts';
import { deadGuests } from './deadGuests.ts';
import { esxiFailover } from './esxiFailover.ts';
import { formatting } from './formatting.ts';
import { homeState } from './homeState.ts';
import { judgedToo } from './judge.ts';
import { judgedOrders } from './judgedOrders.ts';
import { kvmFailover } from './kvmFailover.ts';
import { locks } from './locks.ts';
import { logbook } from './logbook.ts';
import { onlyJudged } from './onlyJudged.ts';
import { placement } from './placement.ts';
import { pointDeletions } from './pointDeletions.ts';
import { protection } from './protection.ts';
import { recordOfCopies } from './recordOfCopies.ts';
import { replicaStates } from './replicaStates.ts';
import { replicas } from './replicas.ts';
import { restores } from './restores.ts';
import { routine } from './routine.ts';
import { starts } from './starts.ts';
import { storeHabits } from './storeHabits.ts';
import { stores } from './stores.ts';
import { updates } from './updates.ts';
import { vaultData } from './vaultData.ts';
import { vaultLogins } from './vaultLogins.ts';
import { verification } from './verification.ts';
import { vmCleanUps } from './vmCleanUps.ts';
import { vmDeletions } from './vmDeletions.ts';
import { witnessUpdate } from './witnessUpdate.ts';

const changes: Mutation[] = [
  ...recordOfCopies,
  ...homeState,
  ...stores,
  ...kvmFailover,
  ...replicas,
  ...replicaStates,
  ...esxiFailover,
  ...starts,
  ...commands,
  ...placement,
  ...pointDeletions,
  ...vaultData,
  ...vmDeletions,
  ...vmCleanUps,
  ...formatting,
  ...protection,
  ...verification,
  ...restores,
  ...locks,
  ...storeHabits,
  ...vaultLogins,
  ...witnessUpdate,
  ...allIsWell,
  ...logbook,
  ...deadGuests,
  ...routine,
  ...updates,
];

export const mutations: Mutation[] = [...changes, ...onlyJudged, ...judgedOrders, ...judgedToo(changes)];
