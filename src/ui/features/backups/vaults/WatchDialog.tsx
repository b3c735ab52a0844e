import { useState } from 'react';
import { type BackupJob } from '../../../../contract/backups/backup.ts';
import { bucketSchema, type VaultView } from '../../../../contract/backups/vault.ts';
import { type WatchedVault } from '../../../../contract/console-api/calls/vaultCalls.ts';
import { type BackupRow } from '../../../../health/site/backups.ts';
import { dayMs } from '../../../../util/units.ts';
import { providerAt } from '../../../../vault/setup/providers.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { AccessFields } from './AccessFields.tsx';
import { KeyAdvice } from './KeyAdvice.tsx';
import { noAccess, problemsByField, type VaultProblems } from './vaultForm.ts';

const words = texts.vaultDialog;

interface WatchDialogProps {
  clusterId: string;
  name: string;
  vault: VaultView;
  copies: readonly BackupRow[];
  jobs: readonly BackupJob[];
  watched: WatchedVault | undefined;
  close: () => void;
}

/** Has this console read a bucket by itself. */
export function WatchDialog({ clusterId, name, vault, copies, jobs, watched, close }: WatchDialogProps) {
  const call = useCall();
  const [form, setForm] = useState({ ...noAccess, certificate: watched?.bucket.certificate ?? '' });
  const [problems, setProblems] = useState<VaultProblems>({});
  const [retired, setRetired] = useState<string[]>([]);
  // Hosts must not point the watcher elsewhere.
  const { address, region } = watched?.bucket ?? vault;
  // A copy has the age of its backup, and one night may fail.
  const days = 8 - Math.min(7, ...jobs.map(({ schedule }) => new Set(schedule.days).size));
  const submit = async (): Promise<boolean> => {
    const keepsSecrets = watched !== undefined && form.secretKey === '' && form.proxy === '';
    const { data, error } = bucketSchema.safeParse({
      address,
      region,
      accessKey: form.accessKey || (watched?.bucket.accessKey ?? ''),
      secretKey: keepsSecrets ? 'kept' : form.secretKey,
      proxy: form.proxy || undefined,
      certificate: form.certificate || undefined,
    });
    setProblems(problemsByField(error));
    if (data === undefined) return false;
    const { secretKey, proxy, ...bucket } = data;
    await call('vault.watch', {
      clusterId,
      name,
      bucket,
      secrets: keepsSecrets ? undefined : { secretKey, proxy },
      retired,
      ageMs: (2 * days + 1) * dayMs,
      lockMs: vault.mode === 'locked' ? Math.min(7, (vault.retention.days - 1) / 2) * dayMs : 0,
      expected: Object.fromEntries(
        copies.flatMap((copy) => (copy.last === undefined ? [] : [[copy.uuid, copy.name]])),
      ),
    });
    return true;
  };
  return (
    <FormDialog
      title={words.watchTitle(name)}
      description={words.watchWhat}
      action={texts.vaults.watch}
      size="medium"
      submit={submit}
      close={close}
    >
      <p>{words.watchRule(address, 2 * days + 1)}</p>
      {watched?.stopped?.map(({ uuid, name: vm }) => (
        <Checkbox
          key={uuid}
          label={words.retired(vm)}
          isChecked={retired.includes(uuid)}
          onChange={(isRetired) =>
            setRetired(isRetired ? [...retired, uuid] : retired.filter((other) => other !== uuid))
          }
        />
      ))}
      <AccessFields
        form={form}
        problems={problems}
        change={(part) => setForm({ ...form, ...part })}
        advice={<KeyAdvice address={address} use="watching" provider={providerAt(address)} />}
        isKnown={watched !== undefined}
      />
    </FormDialog>
  );
}
