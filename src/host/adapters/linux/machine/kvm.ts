import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Runner } from '../../../ports/runner.ts';

/** A real processor needs about 0.1 s for these, and a KVM that interprets each instruction minutes. */
const loops = 200_000_000;
/** Processor time, so that a busy host is not mistaken for one without KVM. */
const cpuLimitS = 2;
/** For a KVM that stops the guest, and uses no processor time. */
const limitMs = 15_000;
const exitPort = 0xf4;
const exitValue = 0x15;
/** What QEMU's device `isa-debug-exit` makes of that value. */
const doneCode = exitValue * 2 + 1;
const firmwareBytes = 64 * 1024;

/** Firmware for a PC that counts down in protected mode, as kernels run, and then ends QEMU. */
function countingFirmware(): Buffer {
  const count = Buffer.alloc(4);
  count.writeUInt32LE(loops);
  const firmware = Buffer.alloc(firmwareBytes);
  firmware.set([
    ...[0x0f, 0x20, 0xc0, 0x0c, 0x01, 0x0f, 0x22, 0xc0], // mov eax, cr0; or al, 1; mov cr0, eax
    ...[0x66, 0xb9, ...count], // mov ecx, loops
    ...[0x66, 0x49, 0x75, 0xfc], // again: dec ecx; jnz again
    ...[0xb0, exitValue, 0xe6, exitPort, 0xf4], // mov al, exitValue; out exitPort, al; hlt
  ]);
  // The processor begins 16 bytes before the end: jmp 0xf000:0
  firmware.set([0xea, 0x00, 0x00, 0x00, 0xf0], firmwareBytes - 16);
  return firmware;
}

/** True if QEMU runs a tiny guest to its end, and in time, with this accelerator. Rejects if QEMU is not installed. */
export async function runsGuests(runner: Runner, accelerator: 'kvm' | 'tcg'): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-kvm-'));
  try {
    const firmware = join(folder, 'firmware');
    await writeFile(firmware, countingFirmware());
    const qemu = [
      ...['qemu-system-x86_64', '-accel', accelerator, '-cpu', 'max', '-m', '16', '-bios', firmware],
      ...['-nodefaults', '-no-user-config', '-no-reboot', '-display', 'none'],
      ...['-device', `isa-debug-exit,iobase=${exitPort}`],
    ];
    const { code, stderr } = await runner.run(['prlimit', `--cpu=${cpuLimitS}`, ...qemu], {
      timeoutMs: limitMs,
    });
    if (code === 126 || code === 127) throw new Error(stderr);
    return code === doneCode;
  } catch (error) {
    // Ended by one of the limits.
    if (['timeout', 'tool-failed'].includes(toErrorInfo(error).kind)) return false;
    throw error;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * True if this host is known to run no guests with KVM. Inside of some virtual machines /dev/kvm exists and QEMU
 * accepts it, but a guest stands still or takes hours to boot. Takes at most seconds.
 */
export async function lacksKvm(runner: Runner): Promise<boolean> {
  if (!existsSync('/dev/kvm')) return true;
  return process.arch === 'x64' && !(await runsGuests(runner, 'kvm').catch(() => true));
}
