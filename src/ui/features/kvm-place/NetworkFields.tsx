import {
  FormGroup,
  FormHelperText,
  FormSelect,
  FormSelectOption,
  HelperText,
  HelperTextItem,
  TextInput,
} from '@patternfly/react-core';
import { Fragment, useEffect, useId } from 'react';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { type OnHost, usePlaces } from './FolderField.tsx';
import { texts } from './texts.ts';
import type { NetworksForm } from './useNetworks.ts';

/** A bridge, or a network of libvirt, for each port group of VMware. `isShared`: they are saved for the whole cluster. */
export function NetworkFields({ form, on, isShared }: { form: NetworksForm; on: OnHost; isShared: boolean }) {
  const known = new Map(usePlaces(on).places?.networks.map((each) => [texts.known(each), each]));
  const id = useId();
  const { rows, isRequired, change } = form;
  // Of several port groups, each may be a network of its own.
  const [row] = isRequired && rows.length === 1 && form.edits.length === 0 ? rows : [];
  const [bridge, other] = [...known.values()].filter(({ kind }) => kind === 'bridge');
  useEffect(() => {
    if (row?.name === '' && bridge !== undefined && other === undefined) change(row.group, bridge);
  });
  if (rows.length === 0) return null;
  const problem = rows.find((each) => each.problem !== undefined)?.problem;
  const help = [
    texts.help,
    ...(isShared ? [isRequired ? '' : texts.optional, texts.shared] : [texts.own]),
  ].join(' ');
  return (
    <FormGroup role="group" label={texts.title} isRequired={isRequired} fieldId={id}>
      <Bounded rows={rows.length} label={texts.title}>
        <div className="mm-networks">
          {rows.map(({ group, kind, name, problem: own }) => (
            <Fragment key={group}>
              <span>{group}</span>
              <FormSelect
                aria-label={texts.kindOf(group)}
                value={known.has(texts.known({ kind, name })) ? texts.known({ kind, name }) : kind}
                onChange={(_event, value) =>
                  change(group, known.get(value) ?? { kind: value as typeof kind, name: '' })
                }
              >
                {[...known.keys()].map((text) => (
                  <FormSelectOption key={text} value={text} label={text} />
                ))}
                {Object.entries(texts.kinds).map(([value, label]) => (
                  <FormSelectOption key={value} value={value} label={label} />
                ))}
              </FormSelect>
              <TextInput
                aria-label={texts.nameOf(group)}
                aria-describedby={`${id}-help`}
                value={name}
                validated={own === undefined ? 'default' : 'error'}
                onChange={(_event, value) => change(group, { kind, name: value })}
                autoComplete="off"
                spellCheck="false"
              />
            </Fragment>
          ))}
        </div>
      </Bounded>
      <FormHelperText>
        <HelperText id={`${id}-help`}>
          <HelperTextItem variant={problem === undefined ? 'default' : 'error'}>
            {problem ?? help}
          </HelperTextItem>
        </HelperText>
      </FormHelperText>
    </FormGroup>
  );
}
