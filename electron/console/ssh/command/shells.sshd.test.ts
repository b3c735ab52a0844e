import { describe, expect, it } from 'vitest';
import { argumentsArrive } from '../testing/shells.ts';

describe('arguments arrive unchanged', () => {
  it('through fish', async () => expect(await argumentsArrive(['/usr/bin/fish', '--no-config'])).toBe(true));
  it('through tcsh', async () => expect(await argumentsArrive(['/bin/tcsh', '-f'])).toBe(true));
  it('through zsh', async () => expect(await argumentsArrive(['/bin/zsh', '-f'])).toBe(true));
  it('with busybox as /bin/sh', async () =>
    expect(await argumentsArrive(['/bin/bash'], 'busybox sh')).toBe(true));
});
