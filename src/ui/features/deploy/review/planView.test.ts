import { describe, expect, it } from 'vitest';
import type { PlanStep } from '../../../../contract/deployment/deployment.ts';
import { compareVersions } from '../../../../contract/version.ts';
import { commandLine, hostsOf, stepsByPhase } from './planView.ts';

const command = (host: string, phase: PlanStep['phase'], done = false): PlanStep => ({
  id: `${host}-${phase}-${done}`,
  host,
  phase,
  title: '',
  destructive: false,
  action: { kind: 'command', argv: ['true'], done },
});

describe('the plan under review', () => {
  const steps = [command('n10', 'engine'), command('n2', 'packages', true), command('n2', 'engine')];

  it('lists n2 before n10', () => expect(hostsOf(steps)).toEqual(['n2', 'n10']));

  it('groups steps by phase, and can leave out completed ones', () => {
    expect(stepsByPhase(steps, 'n2', false).map(({ phase }) => phase)).toEqual(['packages', 'engine']);
    expect(stepsByPhase(steps, 'n2', true).map(({ phase }) => phase)).toEqual(['engine']);
  });

  it('quotes a command so that its arguments are unambiguous', () =>
    expect(commandLine(['mkfs.ext4', '-L', 'two words', "it's", ''])).toBe(
      "mkfs.ext4 -L 'two words' 'it'\\''s' ''",
    ));
});

describe('versions', () => {
  it.each([
    ['0.1.0', '0.1.0', 0],
    ['0.1.0', '0.1.1', -1],
    ['0.10.0', '0.9.9', 1],
    ['1.0', '1.0.0', 0],
    ['1.0.0-rc1', '1.0.0', 0],
  ])('%s against %s', (a, b, sign) => expect(Math.sign(compareVersions(a, b))).toBe(sign));
});
