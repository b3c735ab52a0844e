import { CleanupProcess } from '../../../../linux/runner/cleanupProcess.ts';

/**
 * Ends VM $1, which removes it from libvirt, then deletes the files and folders in the other arguments.
 * Retries for a minute, since libvirt itself may be restarting.
 */
const script = `
cat >/dev/null
vm=$1
shift
virsh='virsh --connect qemu:///system'
for try in $(seq 120); do
  said=$($virsh destroy "$vm" 2>&1)
  case $said in
    *'failed to get domain'* | *'Domain not found'* | *'not running'*) break ;;
  esac
  sleep 0.5
done
rm -rf -- "$@"
`;

/** Ends a test boot when this program asks for it, or exits for any reason. */
export const bootCleanup = (uuid: string, files: readonly string[]): CleanupProcess =>
  new CleanupProcess(script, [uuid, ...files]);
