import { CleanupProcess } from '../../../adapters/linux/runner/cleanupProcess.ts';

/** Written to the process if libvirt has begun the job, or never will. */
export const settled = 'settled';
/** Written to it instead if the job has been ended already. */
export const gone = 'gone';

/**
 * Ends the backup job of domain $1 if its XML contains $2. Once the job is gone, removes the files in the
 * other arguments: libvirt only asks QEMU to cancel. Retries for minutes, since libvirt itself may be
 * restarting. Without the word `settled`, the job may still begin, so it waits for that for five minutes.
 */
export const endScript = `
settled=$(cat)
vm=$1 mark=$2
shift 2
if [ "$settled" = ${gone} ]; then
  rm -f -- "$@"
  exit 0
fi
virsh='virsh --connect qemu:///system'
for try in $(seq 2000); do
  job=$($virsh backup-dumpxml "$vm" 2>&1)
  case $job in
    *"$mark"*)
      settled=yes
      $virsh domjobabort "$vm"
      ;;
    '<domainbackup'* | *'no domain backup job'* | *'domain is not running'* | *'failed to get domain'*)
      if [ -n "$settled" ] || [ "$try" -gt 60 ]; then
        rm -f -- "$@"
        exit 0
      fi
      sleep 5
      ;;
  esac
  sleep 0.1
done
exit 1
`;

/**
 * Ends a backup job when this program asks for it, or exits for any reason: the scratch files of an abandoned
 * job grow until the guest cannot write any more. `run` resolves with code 0 when the job is gone. `mark`: a
 * text that only the XML of this job contains.
 */
export const jobCleanup = (uuid: string, mark: string, files: readonly string[]): CleanupProcess =>
  new CleanupProcess(endScript, [uuid, mark, ...files]);
