import { parseSync, Visitor } from 'vite';

/**
 * A pipe has the exit code of its last command, so a failed read on its left looks like an empty result. Not every sh
 * has `pipefail`. These pipes are harmless: by file, a part of the line and the reason.
 */
const harmless: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'electron/console/deploy/facts/watchdogs.ts': {
    '| sort --unique': 'most devices have no module, and preflight names the driver that was found',
    '| while read': 'the same list',
    '| xargs modinfo': 'the same list',
  },
  'electron/console/deploy/preflight/cables.ts': {
    '| head': 'silence fails the check, which shows the error',
  },
  'electron/console/deploy/removal/steps.ts': { '| xargs': 'the step checks its result' },
  'electron/console/ssh/command/execute.ts': { '| grep -qxF': 'a process that cannot be read has ended' },
  'electron/console/support/hostReport.ts': { '2>&1 | head': 'the error goes into the report' },
  'electron/console/vmware/workstation.ts': { '| head': 'the list is only a proposal' },
  'resources/host/bin/sbd-read-back': {
    'list 2>/dev/null |': 'a pill that is not read counts as not delivered',
  },
  'src/host/adapters/vmware/esxi/vms/power.ts': { '| grep -F': 'the log only explains a failure' },
  'src/host/backup/sources/libvirt/imageDamage.ts': { '| grep -m 1': 'silence refuses the image' },
  'src/host/backup/sources/libvirt/media/readMedia.ts': {
    '| head -c': 'what was read is unpacked and counted',
  },
  'src/provision/serialPorts.ts': { '-lname': 'find fails whenever a process ends meanwhile' },
};

const pipe = /\s\|(?:\s+[a-z"$/{(]|\s*$)/m;
const noReads = [
  /^\s*#.*/,
  // Patterns of `case`.
  /(^\s*|\bin |;; )('[^']*'|[^\s()|'])+( \| ('[^']*'|[^\s()|'])+)+\)/g,
  // These only pass on a variable or the standard input.
  /\b(printf|echo) [^|;&(]*\|(?!\|)|^cat \|/g,
  // Python's flags, and a bar before the figures for Nagios.
  /\| os\.|^ \| \$x$/g,
];

/** The strings of a TypeScript file, or all of a shell script. */
function scriptsIn(path: string, source: string): string[] {
  if (!path.endsWith('.ts')) return source.startsWith('#!/bin/sh') ? [source] : [];
  const found: string[] = [];
  new Visitor({
    Literal: ({ value }) => void (typeof value === 'string' && found.push(value)),
    TemplateLiteral: ({ quasis }) => void found.push(quasis.map(({ value }) => value.cooked).join('$x')),
  }).visit(parseSync(path, source).program);
  return found;
}

export function hidingPipes(path: string, source: string): string[] {
  if (!/^(electron\/console|src\/(host|provision)|resources\/host)\//.test(path) || !pipe.test(source))
    return [];
  const allowed = Object.keys(harmless[path] ?? {});
  return scriptsIn(path, source)
    .flatMap((script) => script.split('\n'))
    .filter((line) => pipe.test(noReads.reduce((rest, pattern) => rest.replace(pattern, ''), line)))
    .filter((line) => !allowed.some((part) => line.includes(part)))
    .map(
      (line) =>
        `${path}: the pipe in "${line.trim()}" hides a failure. Write x=$(…) || exit, or say in scripts/lint/pipes.ts why it is harmless.`,
    );
}
