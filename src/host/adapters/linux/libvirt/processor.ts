import { readFileSync } from 'node:fs';
import type { Processor } from '../../../ports/hypervisorFacts.ts';

/**
 * The flags of x86 that reach a guest: instructions, paging, and the mitigations that microcode brings. The others
 * describe the host's power management, firmware settings or kernel, and differ between equal machines.
 */
const flagsOfGuests = [
  /^(sse|ssse|avx|amx|apx|xsave|sha|bmi|fma|movdir|tsxldtrk)/,
  /^(aes|vaes|pclmulqdq|vpclmulqdq|gfni|f16c|xop|tbm|abm|adx|movbe|popcnt|pni|cx16|lahf_lm|rdrand|rdseed)$/,
  /^(hle|rtm|mpx|rdtscp|rdpid|rdpru|serialize|waitpkg|clflushopt|clwb|clzero|wbnoinvd|xgetbv1|fsgsbase)$/,
  /^(nx|pdpe1gb|la57|pcid|invpcid|smep|smap|umip|pku|lam|fred)$/,
  /^(ibrs|ibpb|stibp|ssbd|md_clear|flush_l1d|arch_capabilities)$/,
];

/** Synchronous, because the asynchronous readFile of Node 18 stops after the first page of such a file. */
export const readCpuinfo = (): string => readFileSync('/proc/cpuinfo', 'utf8');

/** Parses the first processor of /proc/cpuinfo. Undefined unless it is one of x86 or arm64. */
export function parseCpuinfo(text: string): Omit<Processor, 'byLibvirt'> | undefined {
  const of = (key: string): string | undefined => new RegExp(`^${key}\\s*: (.+)$`, 'm').exec(text)?.[1];
  const [ofX86, ofArm] = [of('flags'), of('Features')];
  if (ofX86 !== undefined)
    return {
      signature: `${of('vendor_id')} ${of('cpu family')}/${of('model')}`,
      flags: wordsOf(ofX86).filter((flag) => flagsOfGuests.some((pattern) => pattern.test(flag))),
    };
  // arm64 lists only what programs can use.
  return ofArm === undefined
    ? undefined
    : { signature: `Arm ${of('CPU implementer')}/${of('CPU part')}`, flags: wordsOf(ofArm) };
}

const wordsOf = (line: string): string[] => line.trim().split(/\s+/).sort();
