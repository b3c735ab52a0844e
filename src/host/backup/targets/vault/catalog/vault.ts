import { z } from 'zod';
import {
  exposureSchema,
  type VaultStore,
  type VaultView,
  vaultKeysSchema,
  vaultStoreSchema,
  vaultViewSchema,
} from '../../../../../contract/backups/vault.ts';
import { type ObjectStore } from '../../../../../vault/objectStore.ts';

/** All that the hosts know of a vault. The sheet's key is not part of it. */
export const vaultSettingsSchema = vaultViewSchema
  .pick({ mode: true, retention: true, uploadMbit: true })
  .extend({
    store: vaultStoreSchema,
    keys: vaultKeysSchema,
    /** The period that began when it was opened on these hosts, or after an intrusion. */
    recoveredAt: z.number().optional(),
    exposed: z.array(exposureSchema),
    /** See `WantedVault`. */
    proofs: z.array(z.string()),
  });
export type VaultSettings = z.infer<typeof vaultSettingsSchema>;

export const viewOfVault = ({ store, mode, retention, uploadMbit }: VaultSettings): VaultView => ({
  address: store.address,
  region: store.kind === 's3' ? store.region : undefined,
  mode,
  retention,
  uploadMbit,
});

export interface Vault extends Omit<VaultSettings, 'store'> {
  /** `vault://NAME` */
  place: string;
  store: ObjectStore;
  /** The folder of this host for what it finds out about points: objects never change. */
  notes: string;
}

/** `isSetUp`: the settings are not saved yet. `makes`: an empty folder becomes a vault. */
export type OpenStore = (
  vault: { name: string; store: VaultStore },
  options: { signal?: AbortSignal | undefined; isSetUp?: boolean; makes?: boolean },
) => Promise<ObjectStore>;
