import type { MachinePlace } from '../../contract/backups/machinePlace.ts';
import type { LoginReport } from '../../contract/backups/vaultLogins.ts';

/** What root of this host can do on another machine over SSH. */
export interface Logins {
  /**
   * Tries to log in as the account of `place` and as root, without a prompt, and changes nothing there. `card`: the
   * hardware address that answers for the machine, if it is on a network of this host. Never rejects.
   */
  tryAt(place: MachinePlace): Promise<Omit<LoginReport, 'vm'> & { card?: string | undefined }>;
}
