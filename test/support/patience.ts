import { vi } from 'vitest';

/**
 * Raises the default timeout of `vi.waitFor` from one second to that of `expect.poll`. Vitest has no setting
 * for it.
 */
const { waitFor } = vi;
function patiently(...[callback, options = 30_000]: Parameters<typeof waitFor>): ReturnType<typeof waitFor> {
  return waitFor(callback, options);
}
// Test files that share modules run this more than once.
if (waitFor.name !== patiently.name) vi.waitFor = patiently as typeof waitFor;

// The same for `findBy…` in tests of the page.
if ('document' in globalThis) {
  await import('./quickScreens.ts');
  const { configure } = await import('@testing-library/react');
  configure({ asyncUtilTimeout: 30_000 });
}
