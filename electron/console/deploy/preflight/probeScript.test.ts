import { describe, expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { runProbeScript } from './probeScript.ts';

const signal = new AbortController().signal;
/** The error of perl-base on Debian 13. */
const lacking = {
  code: 2,
  stderr: "Can't locate Time/HiRes.pm in @INC (you may need to install the Time::HiRes module)",
};

function hostWith(perl: object, python: object) {
  const host = new ScriptedHost('n1');
  host.answer = ([command, first]) => {
    if (first !== '-') return command === 'perl' ? perl : python;
    return { stdout: `by ${command}` };
  };
  const node = { name: 'n1', hostId: 'n1', remote: host };
  return runProbeScript(node, { perl: 'a', python: 'b' }, ['1'], signal);
}

describe('a probe', () => {
  it.each([
    ['perl', {}, {}],
    ['python3', lacking, {}],
    ['python3', { code: 127 }, {}],
  ])('runs with %s if perl returns %j', async (command, perl, python) => {
    expect(await hostWith(perl, python)).toBe(`by ${command}`);
  });

  it('reports what is missing if the host has neither', async () => {
    await expect(hostWith(lacking, { code: 127 })).rejects.toMatchObject({
      info: {
        kind: 'unsupported',
        cause: expect.stringContaining('Time::HiRes'),
        remedy: expect.stringContaining('python3 on n1'),
      },
    });
  });
});
