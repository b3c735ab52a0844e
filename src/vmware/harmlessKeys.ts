import { oneOf } from './patterns.ts';
import { isOn, type Vmx } from './vmx.ts';

const bookkeeping = `
  .encoding encoding config.* virtualHW.* extendedConfigFile workingDir fileSearchPath deploymentPlatform templateVM inVMTeam
  uuid.(action|location) vc.uuid viv.moid vm.(createDate|genidX|lastPowerRequestTimestamp) cleanShutdown softPowerOff
  guestOSAltName guest(OS|Info).detailed.data guestInfo.(vmtools.*|appInfo) (guest|host|user)CPUID.* evcCompatibilityMode
  cpuid.coresPerSocket.cookie log.* logging vmxstats.* checkpoint.* snapshot.* replay.* ctkEnabled nvp.* vio.* root-disk-uuid`;
const ofTheHost = `
  sched.* numa.autosize.* migrate.* vmotion.* ftcpt.* hbr_filter.* powerType.* mainMem.* MemAllowAutoScaleDown MemTrimRate
  priority.* monitor.phys_bits_used (vcpu|mem).hot(add|remove) msg.* answer.* gui.* unity.* proxyApps.* RemoteDisplay.*`;
const ofTheTools = `
  tools.* toolScripts.* toolsInstallManager.* vmware.tools.* isolation.* time.synchronize.* hgfs.* guest.commands.* guest_rpc.*
  messageBus.* vmci.* vmci#.* sharedFolder.maxNum`;
/** KVM has its own chipset, screen and USB. */
const ofEveryVm = `
  pciBridge#* hpet#.present chipset.(onlineStandby|motherboardLayout) svga.* (usb|ehci|usb_xhci).(present|pciSlotNumber)
  (usb|ehci|usb_xhci):#.* usb.(generic|vbluetooth).* bios.(bootDelay|bootRetry.*) (bus|lsi)logic.noDriver`;
const ofDrivesAndCards = `
  (scsi|sata|nvme|ide)#.(present|virtualDev|pciSlotNumber|sasWWID|sharedBus)
  (scsi|sata|nvme|ide)#:#.(redo|mode|ctkEnabled|writeThrough|autodetect|clientDevice|exclusive|allowGuestConnectionControl)
  ethernet#.(generatedAddressOffset|dvs.*|opaqueNetwork.*|externalId|vnet|bsdName|displayName|shares|uptCompatibility)
  ethernet#.(wakeOnPcktRcv|linkStatePropagation.enable|allowGuestConnectionControl)`;
const withOwnFinding = `
  (serial|parallel|pciPassthru|sharedFolder|nvdimm|floppy)#* sound.* vtpm.* encryption.*`;
const whateverItSays = oneOf(
  bookkeeping + ofTheHost + ofTheTools + ofEveryVm + ofDrivesAndCards + withOwnFinding,
);
const whileOff = oneOf(`
  (vhv|vvtd|vpmc).enable windows.vbs.enabled mks.enable3d disable_acceleration uefi.secureBoot.enabled *.reflectHost
  bios.forceSetupOnce`);
/** Exceptions to the lists above, with their values. */
const matters = oneOf(`
  snapshot.action=(autoRevert|prompt) *:#.mode=undoable (usb|ehci|usb_xhci):#.fileName=* svga.present=false
  svga.numDisplays=([2-9]|10)`);

/** True for a key of a `.vmx` that is known to change neither how the guest boots nor what it sees. */
export function isHarmless(vmx: Vmx, key: string): boolean {
  const isRemoved = (device: string | undefined): boolean => !isOn(vmx, `${device}.present`, true);
  if (vmx.get(key) === '') return true;
  if (matters(`${key}=${vmx.get(key)}`))
    return /\.(?:mode|fileName)$/i.test(key) && isRemoved(key.split('.', 1)[0]);
  if (whateverItSays(key)) return true;
  if (isRemoved(key.split('.', 1)[0]) || isRemoved(key.split(':', 1)[0])) return true;
  return isOn(vmx, key) ? /\.startConnected$/i.test(key) : whileOff(key);
}
