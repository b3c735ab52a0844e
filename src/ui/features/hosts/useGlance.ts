import { useEffect, useState } from 'react';
import { type HostGlance } from '../../../contract/console-api/hostGlance.ts';
import { type HostIdentity } from '../../../health/site/hosts.ts';
import { useAnswer } from '../../components/useAnswer.ts';
import { useCall } from '../../store/ConsoleContext.tsx';

/** Each look starts sudo on the host, which logs that. */
const everyMs = 30_000;

/** What a host without the host program says over SSH. Undefined for any other. */
export function useGlance(host: HostIdentity | null | undefined): {
  glance: HostGlance | undefined;
  problem: string;
} {
  const call = useCall();
  const hostId = host?.connection.state === 'bare' ? host.id : undefined;
  const [round, setRound] = useState(0);
  useEffect(() => {
    const timer = hostId && setInterval(() => setRound((before) => before + 1), everyMs);
    return () => clearInterval(timer);
  }, [hostId]);
  const { answer, error } = useAnswer(
    async () => (hostId === undefined ? null : (await call('hosts.glance', { hostId })).glance),
    `${hostId} ${round}`,
  );
  return {
    glance: (error === null && answer) || undefined,
    problem: error?.message ?? answer?.problem ?? '',
  };
}
