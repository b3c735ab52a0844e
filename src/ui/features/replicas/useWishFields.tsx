import { useState } from 'react';
import { leastLossS, type ReplicaWish, usualLossS } from '../../../contract/vm/replicas.ts';
import { HostSelect } from '../../components/fields/HostSelect.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { wholeNumberIn } from '../../components/fields/typedNumber.ts';
import { wholeNumberProblem } from '../../components/fields/useWholeNumber.ts';
import { texts } from './texts.ts';

const words = texts.set;

interface WishOptions {
  before: ReplicaWish | undefined;
  limit: number;
  shortestS: number;
  hosts: readonly string[];
  /** Undefined if a host must be chosen. */
  anyHost: string | undefined;
}

/** `wish`: undefined while a field is wrong. */
export function useWishFields({ before, limit: savedLimit, shortestS, hosts, anyHost }: WishOptions) {
  const [every, setEvery] = useState(String(before?.intervalS ?? shortestS));
  const [typedLoss, setLoss] = useState(before?.mostLossS.toString());
  const [peer, setPeer] = useState(before?.peer ?? (anyHost === undefined ? hosts[0] : '') ?? '');
  const [limit, setLimit] = useState(String(savedLimit));
  const intervalS = wholeNumberIn(every) || shortestS;
  const loss = typedLoss ?? String(usualLossS(intervalS));
  const problems = [
    wholeNumberProblem(every, shortestS, 86_400),
    wholeNumberProblem(loss, leastLossS(intervalS), 2_592_000),
    wholeNumberProblem(limit, 0, 100_000),
  ];
  const fields = (
    <>
      <HostSelect
        label={words.peer}
        {...(anyHost !== undefined && { none: anyHost })}
        hosts={hosts}
        value={peer}
        onChange={setPeer}
      />
      <TextField label={words.interval} value={every} problem={problems[0]} onChange={setEvery} />
      <TextField
        label={words.mostLoss}
        help={words.mostLossHelp}
        value={loss}
        problem={problems[1]}
        onChange={setLoss}
      />
      <TextField
        label={words.limit}
        help={words.limitHelp}
        value={limit}
        problem={problems[2]}
        onChange={setLimit}
      />
    </>
  );
  return {
    fields,
    peer,
    limit: wholeNumberIn(limit),
    wish: problems.some(Boolean)
      ? undefined
      : { intervalS, mostLossS: wholeNumberIn(loss), peer: peer || undefined },
  };
}
