import { ModalBody } from '@patternfly/react-core';
import { Command } from 'cmdk';
import { useDeferredValue, useMemo, useState } from 'react';
import { Modal } from '../../components/dialogs/Modal.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { type Choice, type Findable, find, selectFindable } from './findable.ts';
import { texts } from './texts.ts';

interface SearchDialogProps {
  /** Called for entries that open a dialog of their own. */
  onChoose: (choice: Exclude<Choice, { kind: 'go' }>) => void;
  close: () => void;
}

/** One field that finds every VM, host and screen, and every action that works from anywhere. */
export function SearchDialog({ onChoose, close }: SearchDialogProps) {
  const [text, setText] = useState('');
  const words = useDeferredValue(text);
  const all = useConsole(selectFindable);
  const found = useMemo(() => find(all, words), [all, words]);
  const [marked, setMarked] = useState('');
  // Otherwise the mark would stay on an entry that is gone.
  const isThere = found.some(({ id }) => id === marked);
  // The group of the best match comes first.
  const groups = [...new Set(found.map(({ group }) => group))];
  const choose = ({ choice }: Findable) => {
    close();
    if (choice.kind === 'go') navigate(choice.route);
    else onChoose(choice);
  };
  return (
    <Modal
      isOpen
      variant="medium"
      position="top"
      aria-label={texts.title}
      onClose={close}
      className="mm-search"
      elementToFocus=".mm-search [cmdk-input]"
    >
      <ModalBody>
        {/* `find` does the filtering, because it also knows words that are not shown. */}
        <Command
          label={texts.title}
          shouldFilter={false}
          loop
          value={isThere ? marked : (found[0]?.id ?? '')}
          onValueChange={setMarked}
        >
          <Command.Input value={text} onValueChange={setText} placeholder={texts.placeholder} />
          <Command.List>
            <Command.Empty>{texts.nothing(words)}</Command.Empty>
            {groups.map((group) => (
              <Command.Group key={group} heading={texts.groups[group]}>
                {found
                  .filter((entry) => entry.group === group)
                  .map((entry) => (
                    <Command.Item key={entry.id} value={entry.id} onSelect={() => choose(entry)}>
                      <span>{entry.name}</span>
                      <span className="mm-dim">{entry.detail}</span>
                    </Command.Item>
                  ))}
              </Command.Group>
            ))}
          </Command.List>
        </Command>
      </ModalBody>
    </Modal>
  );
}
