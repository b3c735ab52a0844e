import { useState } from 'react';
import { bucketPolicy, type KeyUse } from '../../../../vault/setup/bucketPolicy.ts';
import { type Provider, providerFacts } from '../../../../vault/setup/providers.ts';
import { CopyButton } from '../../../components/CopyButton.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { texts } from '../texts/index.ts';

const words = texts.vaultDialog;

interface KeyAdviceProps {
  address: string;
  use: KeyUse;
  provider: Provider | undefined;
}

/** How to make an access key at this provider, with the policy if it takes one. */
export function KeyAdvice({ address, use, provider }: KeyAdviceProps) {
  const [isUncapped, setUncapped] = useState(false);
  const form = provider?.policy ?? 'capped';
  const isForCopying = typeof use !== 'string';
  const facts = providerFacts(provider, form !== 'capped' || !isUncapped);
  const policy = bucketPolicy(address, use, !isUncapped, provider);
  return (
    <div className="mm-stack">
      <p>{facts.key}</p>
      {isForCopying && facts.cap !== '' ? <p>{facts.cap}</p> : null}
      {isForCopying && form === 'capped' ? (
        <Checkbox
          label={words.uncapped}
          description={words.uncappedHelp}
          isChecked={isUncapped}
          onChange={setUncapped}
        />
      ) : null}
      {form === 'none' ? null : (
        <div>
          <CopyButton text={policy} label={words.copyPolicy} />
          <pre className="mm-code">{policy}</pre>
        </div>
      )}
    </div>
  );
}
