import { choiceWarnings } from '../../../../contract/deployment/choiceWarnings.ts';
import { formatBytes } from '../../../../util/words.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import type { ErasedDevice } from '../defaults/erased.ts';
import { useErased, useSpec } from '../defaults/useSpec.ts';
import { texts } from '../texts/index.ts';

/** What the admin must agree to before anything begins: erasing devices, and dangerous choices. */
export function Consents() {
  const store = useDeployStore();
  const { devices, isAccepted } = useErased();
  const acceptsRisk = useDeploy((state) => state.acceptsRisk);
  const { spec } = useSpec();
  const isRisky = spec !== null && choiceWarnings(spec).some(({ severity }) => severity === 'error');
  return (
    <>
      {devices.length === 0 ? null : (
        <Checkbox
          label={texts.deploy.erase(devices.length)}
          description={<span className="mm-erased">{devices.map(describe).join(', ')}</span>}
          isChecked={isAccepted}
          onChange={(checked) => store.setState({ erasable: checked ? devices.map(({ path }) => path) : [] })}
        />
      )}
      {isRisky ? (
        <Checkbox
          label={texts.deploy.acceptRisk}
          isChecked={acceptsRisk}
          onChange={(checked) => store.setState({ acceptsRisk: checked })}
        />
      ) : null}
    </>
  );
}

function describe({ path, size, content }: ErasedDevice): string {
  return size === undefined ? path : texts.device.describe(path, formatBytes(size), content ?? null);
}
