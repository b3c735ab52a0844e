import { combine } from '@atlaskit/pragmatic-drag-and-drop/combine';
import { draggable, dropTargetForElements } from '@atlaskit/pragmatic-drag-and-drop/element/adapter';
import { Button, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { GripVerticalIcon, TimesIcon } from '@patternfly/react-icons';
import { type KeyboardEvent, useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react';
import { texts } from '../texts/rules.ts';

const words = texts.preferred;

interface PreferredHostsProps {
  /** Best first. Null if the VMs have different lists, which they keep unless the admin sets one here. */
  hosts: readonly string[] | null;
  known: readonly string[];
  set: (hosts: string[]) => void;
}

const steps: Partial<Record<string, (place: number, last: number) => number>> = {
  ArrowUp: (place) => Math.max(0, place - 1),
  ArrowDown: (place, last) => Math.min(last, place + 1),
  Home: () => 0,
  End: (_place, last) => last,
};

/** An ordered list of hosts. A host can be dragged, or moved with the arrow keys on its handle. */
export function PreferredHosts({ hosts, known, set }: PreferredHostsProps) {
  const [announcement, announce] = useState('');
  const [over, setOver] = useState<DropPlace | null>(null);
  const list = useRef<HTMLOListElement>(null);
  const order = hosts ?? [];
  const offered = known.filter((host) => !order.includes(host));

  // A row that moves in the page loses the focus, so it has to be focused again.
  const toFocus = useRef<string | null>(null);
  useLayoutEffect(() => {
    const host = toFocus.current;
    toFocus.current = null;
    if (host === null) return;
    const rows = [...(list.current?.querySelectorAll<HTMLElement>('[data-host]') ?? [])];
    rows
      .find(({ dataset }) => dataset.host === host)
      ?.querySelector('button')
      ?.focus();
  });

  const move = (host: string, place: number) => {
    if (order.indexOf(host) === place) return;
    set(moveTo(order, host, place));
    announce(words.moved(host, place + 1, order.length));
  };
  const onKey = (event: KeyboardEvent, host: string, place: number) => {
    const step = steps[event.key];
    if (step === undefined) return;
    event.preventDefault();
    toFocus.current = host;
    move(host, step(place, order.length - 1));
  };
  const register = useHostDrag({ onOver: setOver, onDrop: ({ host, place }) => move(host, place) });

  return (
    <div className="mm-prio-preferred">
      {hosts === null ? (
        <p className="mm-dim">
          {words.differs}{' '}
          <Button variant="link" isInline onClick={() => set([])}>
            {words.setNone}
          </Button>
        </p>
      ) : null}
      {order.length === 0 ? null : (
        <ol ref={list} aria-label={words.title}>
          {order.map((host, place) => (
            <HostRow
              key={host}
              host={host}
              place={place}
              register={register}
              mark={
                over?.place === place ? (order.indexOf(over.host) < place ? 'below' : 'above') : undefined
              }
            >
              <Button
                variant="plain"
                size="sm"
                className="mm-prio-grip"
                icon={<GripVerticalIcon />}
                aria-label={words.handle(host, place + 1, order.length)}
                onKeyDown={(event) => onKey(event, host, place)}
              />
              <span className="mm-prio-number">{place + 1}</span>
              <span className="mm-prio-cut mm-grow">{host}</span>
              <Button
                variant="plain"
                size="sm"
                icon={<TimesIcon />}
                aria-label={words.remove(host)}
                onClick={() => set(order.filter((other) => other !== host))}
              />
            </HostRow>
          ))}
        </ol>
      )}
      {offered.length === 0 ? null : (
        <FormSelect
          id="rule-preferred"
          aria-label={words.add}
          value=""
          onChange={(_event, host) => set([...order, host])}
        >
          <FormSelectOption
            value=""
            isPlaceholder
            label={order.length === 0 ? words.addFirst : words.addAnother}
          />
          {offered.map((host) => (
            <FormSelectOption key={host} value={host} label={host} />
          ))}
        </FormSelect>
      )}
      {order.length > 1 ? <p className="mm-dim">{words.hint}</p> : null}
      <span role="status" className="pf-v6-screen-reader">
        {announcement}
      </span>
    </div>
  );
}

interface HostRowProps {
  host: string;
  place: number;
  mark: 'above' | 'below' | undefined;
  register: ReturnType<typeof useHostDrag>;
  children: React.ReactNode;
}

function HostRow({ host, place, mark, register, children }: HostRowProps) {
  const row = useRef<HTMLLIElement>(null);
  useEffect(
    () => (row.current === null ? undefined : register(row.current, host, place)),
    [register, host, place],
  );
  return (
    <li ref={row} data-host={host} data-drop={mark}>
      {children}
    </li>
  );
}

/** Moves one of the hosts to another place in the list. */
function moveTo(hosts: readonly string[], host: string, place: number): string[] {
  return hosts.filter((other) => other !== host).toSpliced(place, 0, host);
}

/** The host that is being dragged, and the place that it would get. */
interface DropPlace {
  host: string;
  place: number;
}

interface HostDrag {
  /** Null if the pointer is no longer over a row. */
  onOver: (to: DropPlace | null) => void;
  onDrop: (to: DropPlace) => void;
}

const KIND = 'preferred-host';

/**
 * Returns a function that makes the row of a host draggable, and a drop target for other hosts. Its result
 * undoes this.
 */
function useHostDrag(drag: HostDrag) {
  const latest = useRef(drag);
  useLayoutEffect(() => {
    latest.current = drag;
  });
  return useCallback((element: HTMLElement, host: string, place: number) => {
    const hostOf = (data: Record<string | symbol, unknown>) => String(data.host);
    return combine(
      draggable({ element, getInitialData: () => ({ kind: KIND, host }) }),
      dropTargetForElements({
        element,
        canDrop: ({ source }) => source.data.kind === KIND && source.data.host !== host,
        onDragEnter: ({ source }) => latest.current.onOver({ host: hostOf(source.data), place }),
        onDragLeave: () => latest.current.onOver(null),
        onDrop: ({ source }) => {
          latest.current.onOver(null);
          latest.current.onDrop({ host: hostOf(source.data), place });
        },
      }),
    );
  }, []);
}
