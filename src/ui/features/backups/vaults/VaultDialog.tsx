import { useState } from 'react';
import { type BackupSettings } from '../../../../contract/backups/backup.ts';
import { type RepositoryView } from '../../../../contract/backups/backupStatus.ts';
import { parseMachinePlace, shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace, sheetKeyIn, vaultNameOf } from '../../../../contract/backups/vault.ts';
import { type VaultPlan } from '../../../../contract/backups/vaultWork.ts';
import { embeddedBucket } from '../../../../contract/console-api/embedded.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { WhenFields } from '../jobs/JobFields.tsx';
import { type JobForm, type JobProblems, newJob, readJob } from '../jobs/jobForm.ts';
import { texts } from '../texts/index.ts';
import { StoreFields } from './StoreFields.tsx';
import { KeepingFields, NewSheetFields, PlanPreview, TrustFields } from './VaultFields.tsx';
import { type Purpose, readVaultForm, type VaultForm, type VaultProblems, vaultFormOf } from './vaultForm.ts';

const words = texts.vaultDialog;

interface VaultDialogProps {
  clusterId: string;
  settings: BackupSettings;
  purpose: Purpose;
  /** The one to change, or one whose keys the hosts lack. */
  repository?: RepositoryView | undefined;
  isEmbedded: boolean;
  close: () => void;
}

/** Sets up a vault with its job, opens one after a loss, or changes one. Nothing is saved before the store was probed and the result shown. */
export function VaultDialog({
  clusterId,
  settings: now,
  purpose,
  repository,
  isEmbedded,
  close,
}: VaultDialogProps) {
  const call = useCall();
  const [{ repositories }] = useState(now);
  const sources = repositories.filter(({ folder }) => !isVaultPlace(folder));
  const [form, setForm] = useState<VaultForm>(() => ({
    ...vaultFormOf(
      purpose,
      repository === undefined ? 'vault' : vaultNameOf(repository.folder),
      repository?.vault,
    ),
    ...(isEmbedded && { place: 's3', ...embeddedBucket }),
  }));
  const [job, setJob] = useState<JobForm>({
    ...newJob(''),
    from: sources[0]?.name ?? '',
    firstAt: '04:00',
    limit: 0,
  });
  const [problems, setProblems] = useState<VaultProblems>({});
  const [jobProblems, setJobProblems] = useState<JobProblems>({});
  const [plan, setPlan] = useState<VaultPlan | null>(null);
  const [sheet, setSheet] = useState<{ key: string; text: string } | null>(null);
  const [isNew, isKnown] = [purpose === 'new', purpose === 'change'];

  /** Resolves with the address, which for a machine has its host key then. */
  const prepare = async (address: string): Promise<string> => {
    const place = parseMachinePlace(address);
    if (place === undefined || address === shownPlace(repository?.vault?.address ?? '')) return address;
    const { machine, user, port, folder } = place;
    return (
      await call('backups.prepareMachine', {
        clusterId,
        machine: { address: machine, user, port },
        folder,
        isVault: true,
      })
    ).folder;
  };

  const submit = async (): Promise<boolean> => {
    const read = readVaultForm(
      form,
      purpose,
      repository === undefined ? repositories.map(({ name }) => name) : [],
    );
    setProblems('problems' in read ? read.problems : {});
    if ('problems' in read) return false;
    const { name, store } = read.value;
    const copying = isNew ? readJob({ ...job, name: words.jobName(name), repository: name }, []) : undefined;
    if (copying !== undefined && 'problems' in copying) {
      setJobProblems(copying.problems);
      return false;
    }
    const address = plan?.address ?? (await prepare(store.address));
    const wanted = { clusterId, ...read.value, store: { ...store, address }, job: copying?.value };
    if (plan === null) {
      const made = isNew
        ? await call('vault.newSheet', {
            address,
            // A sheet that names another address must not pass.
            key: sheet?.text.includes(`${shownPlace(address)}\n`) === true ? sheet.key : undefined,
            facts: words.sheetFacts(name, store.region, form),
          })
        : null;
      setSheet(made);
      setPlan(
        await call('vault.set', {
          ...wanted,
          ...(made && { sheetKey: made.key, from: sources.find((each) => each.name === job.from)?.folder }),
          save: false,
        }),
      );
      return false;
    }
    if (sheet !== null && sheetKeyIn(form.sheetKey) !== sheet.key) {
      setProblems({ sheetKey: words.mistyped });
      return false;
    }
    await call('vault.set', { ...wanted, ...(sheet && { sheetKey: sheet.key }), save: true });
    return true;
  };

  const fields = {
    form,
    problems,
    change: (part: Partial<VaultForm>) => {
      setForm((old) => ({ ...old, ...part }));
      setProblems({});
    },
  };
  const changeJob = (part: Partial<JobForm>): void => {
    setJob((old) => ({ ...old, ...part }));
    setJobProblems({});
  };
  return (
    <FormDialog
      title={words.titles[purpose]}
      description={words.what[purpose]}
      action={plan === null ? words.check : words.save(plan.mode === 'locked')}
      size="medium"
      submit={submit}
      close={close}
    >
      {plan === null ? (
        <>
          {purpose === 'open' ? <TrustFields isKnown={false} {...fields} /> : null}
          {/* The policy of the access key depends on these. */}
          {form.isReadOnly ? null : <KeepingFields {...fields} />}
          {isEmbedded ? (
            <p>{words.embedded}</p>
          ) : (
            <StoreFields clusterId={clusterId} isKnown={isKnown} {...fields} />
          )}
          {repository === undefined ? (
            <TextField
              label={words.name}
              isRequired
              value={form.name}
              problem={problems.name}
              onChange={(name) => fields.change({ name })}
            />
          ) : null}
          {isKnown ? <TrustFields isKnown {...fields} /> : null}

          {isNew && sources.length > 1 ? (
            <SelectField
              label={words.from}
              value={job.from}
              options={sources.map(({ name }) => name)}
              onChange={(from) => changeJob({ from })}
            />
          ) : null}
          {isNew ? <WhenFields form={job} problems={jobProblems} change={changeJob} isToVault /> : null}
        </>
      ) : (
        <>
          <PlanPreview plan={plan} back={() => setPlan(null)} />
          {sheet === null ? null : <NewSheetFields sheet={sheet.text} {...fields} />}
        </>
      )}
    </FormDialog>
  );
}
