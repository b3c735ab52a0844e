import { hasLine, LINE, LOCAL_FILE, MARK, OWN_FILE } from '../../../../../src/provision/apparmor.ts';
import type { Node } from '../../context.ts';
import type { Probe } from '../../facts/probe.ts';
import { commandStep, type Step } from '../step.ts';

/** The admin's last line may lack its line feed. */
const APPEND = `umask 022
mkdir -p "\${1%/*}"
if [ -s "$1" ] && [ -n "$(tail -c 1 "$1")" ]; then echo >>"$1"; fi
echo "$2" >>"$1"`;

/** Nothing is reloaded: libvirt compiles the profile of a VM when it starts it. */
export const apparmorStep = (node: Node, path: string): Step =>
  commandStep(node, 'files', 'confinement/apparmor', 'Let VMs read restore points under AppArmor', {
    argv: ['sh', '-ec', APPEND, 'sh', path, LINE],
    done: (probe) => hasLine(probe, path),
  });

/** The local file stays even if it is empty: a profile that includes a missing file keeps every VM from starting. */
export async function apparmorRemovalSteps(node: Node, probe: Probe): Promise<Step[]> {
  const steps: Step[] = [];
  for (const path of [OWN_FILE, LOCAL_FILE]) {
    if (!(await hasLine(probe, path))) continue;
    const script = `sed -i --follow-symlinks '/ ${MARK}$/d' "$1"${path === OWN_FILE ? '\n[ -s "$1" ] || rm "$1"' : ''}`;
    steps.push(
      commandStep(node, 'clean', `confinement${path}`, "Remove Minime's line for AppArmor", {
        argv: ['sh', '-ec', script, 'sh', path],
        done: async (now) => !(await hasLine(now, path)),
      }),
    );
  }
  return steps;
}
