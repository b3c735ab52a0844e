import { expect, test } from 'vitest';
import { hidingPipes } from './pipes.ts';

test.each([
  ['a.ts', `const read = 'dd if="$1" | base64';`, 1],
  ['a.ts', 'const read = `\nlsblk |\n  sort`;', 1],
  ['a.ts', `const read = 'echo a; lsblk | sort';`, 1],
  ['a.ts', `const read = 'echo "$(lsblk | sort)"';`, 1],
  ['a.ts', `const read = 'echo a | xargs cat | sort';`, 1],
  ['a.ts', `const read = 'x=$(lsblk) || exit; printf %s "$x" | sort';`, 0],
  ['a.ts', 'const read = `os.open(path, flags | os.O_EXCL)`;', 0],
  ['a.ts', 'const flags: number | undefined = read | write; // a | b', 0],
  ['a', '#!/bin/sh\ncase $1 in\n  one | two) ;;\nesac', 0],
  ['a', '#!/bin/sh\ncase $1 in\n  one | two) x=$(findmnt | tail) ;;\nesac', 1],
])('%s with %j has %i pipes that hide a failure', (name, source, count) => {
  expect(hidingPipes(`src/host/${name}`, source)).toHaveLength(count);
});
