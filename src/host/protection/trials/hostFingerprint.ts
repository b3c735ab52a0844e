import { createHash } from 'node:crypto';
import { sharedFileSystems } from '../../../contract/host-api/sharedFileSystems.ts';
import type { Host } from '../../host.ts';

/**
 * Changes with anything that decides which VMs can start on this host: hypervisor, machine types, CPU,
 * networks, bridges, kernel, packages, secrets, and the shared storage that is mounted.
 */
export async function hostFingerprintOf({ hypervisor, machine }: Host): Promise<string> {
  const [version, facts, surroundings, cards, { kernel }, mounts] = await Promise.all([
    hypervisor.version(),
    hypervisor.facts(),
    hypervisor.trials.surroundings(),
    machine.networkCards(),
    machine.identity(),
    machine.mounts(),
  ]);
  // Automounts come and go by themselves.
  const automatic = mounts.filter(({ fsType }) => fsType === 'autofs').map(({ folder }) => `${folder}/`);
  const storage = mounts
    .filter(({ fsType }) => sharedFileSystems.has(fsType))
    .filter(({ folder }) => !automatic.some((one) => `${folder}/`.startsWith(one)))
    .map(({ folder, source, readOnly }) => `${folder} ${source} ${readOnly}`);
  const lists = [cards.bridges, cards.cards, storage].map((list) => [...list].sort());
  // The last word has those trials repeated that an earlier release kept without the networks of their VMs.
  const text = JSON.stringify([version, facts, surroundings, lists, kernel, 'networks']);
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
