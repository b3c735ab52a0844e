import { Button, FormGroup } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { regionIn, typedBucketAddress } from '../../../../contract/backups/bucketAddress.ts';
import { usbAddress, usbDisksOf } from '../../../../contract/backups/vault.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { providerAt, providerFacts, providerNamed, providers } from '../../../../vault/setup/providers.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { texts } from '../texts/index.ts';
import { AccessFields } from './AccessFields.tsx';
import { KeyAdvice } from './KeyAdvice.tsx';
import { addressOfForm, kindOfForm, type VaultFieldsProps, type VaultForm } from './vaultForm.ts';

const words = texts.vaultDialog;
const places = [
  ...Object.entries(providers).map(([id, { name }]) => [id, name] as const),
  ...Object.entries(words.places),
];

/** Where a vault is. */
export function StoreFields({
  clusterId,
  isKnown,
  ...fields
}: VaultFieldsProps & { clusterId: string; isKnown: boolean }) {
  const { form, problems, change } = fields;
  const kind = kindOfForm(form);
  const hostId = useConsole(selectClusters).find((each) => each.id === clusterId)?.viewFrom.id ?? '';
  const AddressField = kind === 'folder' ? FolderField : TextField;
  const choose = (place: VaultForm['place']): void =>
    change({
      place,
      address: '',
      node: undefined,
      region: providerNamed(place)?.server?.region ?? 'us-east-1',
    });
  const chosen = providerNamed(form.place);
  const provider = kind === 's3' ? (providerAt(addressOfForm(form)) ?? chosen) : undefined;
  const regionOf = (typed: string): string => regionIn(typedBucketAddress(typed)) ?? form.region;
  return (
    <>
      {isKnown ? null : (
        <SelectField<string>
          label={words.where}
          value={form.place}
          options={places}
          onChange={(place) => choose(place as VaultForm['place'])}
        />
      )}
      {provider === undefined ? null : (
        <div className="mm-dim">
          {[...words.facts(provider), providerFacts(provider).source].map((line) => (
            <div key={line}>{line}</div>
          ))}
        </div>
      )}
      {kind === 'usb' ? (
        <UsbDisks clusterId={clusterId} {...fields} />
      ) : (
        <div className={kind === 's3' ? 'mm-pair-of-fields' : ''}>
          {chosen?.server !== undefined ? (
            <TextField
              label={words.bucket}
              isRequired
              help={words.bucketHelp}
              value={form.bucket}
              problem={problems.address && words.badBucket}
              onChange={(bucket) => change({ bucket, region: regionOf(bucket) })}
            />
          ) : (
            <AddressField
              on={{ hostId }}
              use="vault"
              label={words.address}
              isRequired
              help={words.addressHelp[kind]}
              value={form.address}
              problem={problems.address}
              onChange={(address) => change({ address, region: regionOf(address) })}
            />
          )}
          {kind === 's3' ? (
            <TextField
              label={words.region}
              isRequired
              value={form.region}
              problem={problems.region}
              onChange={(region) => change({ region })}
            />
          ) : null}
        </div>
      )}
      {kind === 's3' ? (
        <AccessFields
          {...fields}
          isKnown={isKnown}
          advice={
            <KeyAdvice
              address={addressOfForm(form)}
              use={form.isReadOnly ? 'reading' : form}
              provider={provider}
            />
          }
        >
          {isKnown ? (
            <Checkbox
              label={words.clearNetwork}
              isChecked={form.clearsNetwork}
              onChange={(clearsNetwork) => change({ clearsNetwork })}
            />
          ) : null}
        </AccessFields>
      ) : null}
    </>
  );
}

function UsbDisks({ clusterId, form, problems, change }: VaultFieldsProps & { clusterId: string }) {
  const id = useId();
  const call = useCall();
  const [looks, setLooks] = useState(0);
  const { answer, error } = useAnswer(() => call('vault.disks', { clusterId }), String(looks));
  const chosen = usbDisksOf(form.address).filter(Boolean);
  const [known] = useState(chosen);
  const present = new Map(answer?.disks.map((disk) => [disk.uuid, disk]));
  const set = (uuids: string[]): void =>
    change({ address: usbAddress(uuids), node: uuids.flatMap((uuid) => present.get(uuid)?.host ?? [])[0] });
  return (
    <FormGroup role="group" label={words.disks} fieldId={id}>
      {[...new Set([...known, ...present.keys(), ...chosen])].map((uuid) => {
        const disk = present.get(uuid);
        return (
          <Checkbox
            key={uuid}
            label={disk === undefined ? uuid : words.diskLabel(disk)}
            description={disk && uuid}
            isChecked={chosen.includes(uuid)}
            onChange={(isChosen) =>
              set(isChosen ? [...chosen, uuid] : chosen.filter((other) => other !== uuid))
            }
          />
        );
      })}
      <p className="mm-dim">
        {words.disksHelp}{' '}
        <Button variant="link" isInline onClick={() => setLooks(looks + 1)}>
          {words.lookAgain}
        </Button>
      </p>
      {error === null ? null : <ErrorNotice error={error} />}
      {problems.address === undefined ? null : (
        <div role="status" className="mm-field-problem">
          {words.noDisk}
        </div>
      )}
    </FormGroup>
  );
}
