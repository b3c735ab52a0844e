import { hostCallEffects } from '../../../contract/host-api/callEffects.ts';
import { type HostCallName, hostCalls } from '../../../contract/host-api/hostProtocol.ts';
import { allTold } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';
import type { Caller } from '../logChange.ts';
import { answerCall, type CallContext } from '../register.ts';
import { consoleHandlers } from './consoleServer.ts';
import { SharedSections } from './sharedSections.ts';

/** Answers a call of the console for a command, with the same checks, log and handler. */
export async function answerCommand(
  host: Host,
  caller: Caller,
  name: HostCallName,
  params: unknown,
  context: CallContext = { signal: new AbortController().signal, onProgress: () => undefined },
): Promise<unknown> {
  const handler = consoleHandlers(host, new SharedSections(host), () => undefined)[name];
  const call = { name, schema: hostCalls[name].params, effect: hostCallEffects[name], handler, caller };
  try {
    return await answerCall(host, call, params, context);
  } finally {
    // The program that answers may end with the answer.
    await allTold(host);
  }
}
