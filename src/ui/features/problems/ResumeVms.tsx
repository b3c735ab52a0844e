import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import type { PausedOnHost } from '../../store/selectors/vmProblem.ts';
import { texts } from './texts.ts';

/** Resumes paused VMs. If that works, the problem goes away. */
export function ResumeVms({ clusterId, paused }: { clusterId: string; paused: readonly PausedOnHost[] }) {
  const call = useCall();
  const [errors, setErrors] = useState<ErrorInfo[]>([]);
  const resume = useAction(async () => {
    setErrors([]);
    const results = await Promise.allSettled(
      paused.map(({ node, uuids }) => call('vm.resume', { clusterId, node, uuids })),
    );
    // If one host fails to resume its VMs, the others still do.
    setErrors(results.flatMap((one) => (one.status === 'rejected' ? [toErrorInfo(one.reason)] : [])));
  });
  const vms = paused.reduce((sum, { uuids }) => sum + uuids.length, 0);
  return (
    <div className="mm-finding-action">
      <Button
        variant="primary"
        size="sm"
        isDisabled={resume.pending}
        isLoading={resume.pending}
        onClick={() => void resume.run()}
      >
        {texts.actions.resume(vms)}
      </Button>
      {errors.map((error) => (
        <ErrorNotice key={`${error.host ?? ''} ${error.message}`} error={error} />
      ))}
    </div>
  );
}
