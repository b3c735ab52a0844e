import { useSettled } from '../../components/useSettled.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { HostKeyPrompt } from './HostKeyPrompt.tsx';
import { SecretPrompt } from './SecretPrompt.tsx';

/** Shows the oldest open question. The next one follows when it is answered. */
export function PromptDialog() {
  const prompt = useConsole((state) => state.prompts[0]);
  const waiting = useConsole((state) => Math.max(0, state.prompts.length - 1));
  // Otherwise a double click would also accept the key of the next host, unseen.
  const isSettled = useSettled(prompt?.id ?? '');
  if (prompt === undefined) return null;
  return prompt.kind === 'host-key' ? (
    <HostKeyPrompt key={prompt.id} prompt={prompt} waiting={waiting} isSettled={isSettled} />
  ) : (
    <SecretPrompt key={prompt.id} prompt={prompt} waiting={waiting} />
  );
}
