import { useState } from 'react';
import { embeddedEsxi, embeddedVmCount } from '../../../contract/console-api/embedded.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.start;

const sizes = [1, 2, 3, 5, 8];
const kinds = { setUp: 0, bare: 1, sharesNothing: 2 };

/**
 * Explains the embedded cluster before creating it. The defaults are fine, so this takes only one more click.
 */
export function StartEmbeddedDialog({ close }: { close: () => void }) {
  const call = useCall();
  const [hosts, setHosts] = useState(3);
  const [speed, setSpeed] = useState(1);
  const [kind, setKind] = useState(kinds.setUp);
  const [wantsEsxi, setWantsEsxi] = useState(false);
  const bare = kind === kinds.bare && hosts > 1;
  const sharesNothing = kind === kinds.sharesNothing && hosts > 1;
  const esxi = wantsEsxi && !bare;
  const submit = async () => {
    await call('embedded.start', { hosts, speed, bare, esxi, ...(sharesNothing && { sharesNothing }) });
    navigate({ screen: 'embedded' });
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={words.action}
      submit={submit}
      close={close}
    >
      <SelectField
        label={words.size}
        options={sizes.map((size) => [size, words.sizeOf(size, embeddedVmCount(size))])}
        value={hosts}
        onChange={setHosts}
      />
      <SelectField
        label={words.speed}
        options={[
          [1, words.realSpeed],
          [5, words.fast],
        ]}
        value={speed}
        onChange={setSpeed}
      />
      {hosts === 1 ? null : (
        <SelectField
          label={words.highAvailability}
          options={[
            [kinds.setUp, words.setUp],
            [kinds.sharesNothing, words.sharesNothing],
            [kinds.bare, words.bare],
          ]}
          value={kind}
          onChange={setKind}
        />
      )}
      {bare ? null : (
        <Checkbox
          label={words.esxi(embeddedEsxi.hosts, embeddedEsxi.vms)}
          description={words.esxiHint}
          isChecked={wantsEsxi}
          onChange={setWantsEsxi}
        />
      )}
      <p role="status">
        {words.result(hosts, embeddedVmCount(hosts), esxi ? embeddedEsxi : null)}{' '}
        {hosts === 1
          ? words.alone
          : bare
            ? words.toDeploy
            : sharesNothing
              ? words.local(hosts === 2)
              : words.shared}
      </p>
    </FormDialog>
  );
}
