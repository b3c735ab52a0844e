import { oneOf } from '../patterns.ts';

/*
 * What an `.ovf` may say that changes neither how the guest boots nor what it sees.
 *
 *   Parent/Element         with all that is in it
 *   Parent/Element=text    only the element itself, with this text
 *   Element@attribute      perhaps with =value
 */

const standard = `
  */(Info|Description|Caption|ElementName|Label|Name) *@(required|msgid|lang|schemaLocation)
  */(Annotation|Eula|Product|Network|Startup|ResourceAllocation|DeploymentOption|Placement|PlacementGroup)Section
  Envelope@(version|buildId) Envelope/Strings VirtualSystem(|Collection)@id OperatingSystemSection@(id|version)
  VirtualHardwareSection@(id|transport) VirtualHardwareSection/System= System/(InstanceID|VirtualSystem(Identifier|Type))
  File@(id|size) Disk@(populatedSize|uuid) Item/*=
  Item/(InstanceID|Parent|Address|AddressOnParent|BusNumber|AllocationUnits|Reservation|Limit|Weight|AutomaticDeallocation)
  Item/AutomaticAllocation=(true|1) Item/VirtualQuantity=1 Item/VirtualQuantityUnits=(byte|count)`;

const vmware = `
  */(IpAssignment|Storage|StorageGroup|TagBasedPlacement|TagBasedPlacementGroup|Availability|LeaseSettings)Section
  VirtualHardwareSection/(tools|powerOpInfo|cpuAllocation|memoryAllocation).* VirtualHardwareSection/*(Enabled|Present)=false
  VirtualHardwareSection/((cpu|memory)Hot(Add|Remove)Enabled|simultaneousThreads=1|sgxInfo.(epcSize=0|flcMode)|pmem.snapshotMode)
  Item/(storageIOAllocation.*|virtualDiskFormat|CoresPerSocket) HostResource@(busType|busSubType|capacity)
  Connection@(primaryNetworkConnection|ipAddressingMode=(DHCP|NONE)) VirtualHardwareSection/motherboardLayout
  Item/(slotInfo.*|connectable.allowGuestControl|backing.(writeThrough|exclusive)|sharesLevel|StorageGroup)
  Item/(wakeOnLanEnabled|uptCompatibilityEnabled|uptv2Enabled|autoConnectDevices|ehciEnabled|allowUnrestrictedCommunication)
  Item/(videoRamSizeInKB|graphicsMemorySizeInKB|useAutoDetect|use3dRenderer|numDisplays=1)
  Item/(enable3DSupport|enableMPTSupport|guestReadOnly)=false`;

/** Processors, memory and drives are also among the items. */
const virtualBox = `
  Machine@(version|name|OSType|snapshotFolder|lastStateChange|currentStateModified|aborted|icon) Hardware@version
  (Machine|Hardware)/(MediaRegistry|Groups|Autostart|Debugging|VideoCapture|Recording|RemoteDisplay|Frontend|IO|Guest)
  (Machine|Hardware)/(ExtraData|GuestProperties|StorageControllers|Display|USB|USBController|UART|LPT|SharedFolders|HostPci|EmulatedUSB)=
  Hardware/(Memory|HID|Clipboard|DragAndDrop|Paravirt) (Hardware|Platform|x86)/(Chipset|HPET|CPU=|BIOS=|x86=)
  ExtraData/GUI/* GuestProperties//VirtualBox/* GuestProperties@notificationPatterns HostPci/Devices=
  CPU@(count|hotplug|executionCap) CPU/(PAE|LongMode|APIC|X2APIC|HardwareVirt*)
  Display@(controller|VRAMSize|monitorCount=1|accelerate*=false) USBController@enabled* USB*/(Controllers|DeviceFilters=)
  (BIOS|Firmware)/(ACPI=|IOAPIC|APIC|Logo|BootMenu|NVRAM|AutoSerialNumGen|TimeOffset=) Hardware/NVRAM TimeOffset@value=0
  ACPI@enabled=true Adapter@(slot|speed) Adapter/DisabledModes NAT@localhost-reachable NAT/(DNS|Alias)
  StorageControllers/StorageController= StorageController@(name|type|PortCount|useHostIOCache|Bootable=true|Instance|IDE*)
  StorageController/AttachedDevice= AttachedDevice/Image
  AttachedDevice@(type|port|device|hotpluggable|nonrotational|discard|tempeject|passthrough=false)`;

const oVirt = `
  Disk@(volume-*|disk-(alias|description)|description|pass-discard|wipe-after-delete|disk_storage_type|cinder_volume_type)
  Item/(num_of_sockets|max_num_of_vcpus|threads_per_cpu=1|Type|Device|Alias|IsPlugged=true|IsReadOnly=false|BootOrder=0)
  Item/(Template|ApplicationList|Storage(|Pool)Id|CreationDate|LastModified|last_modified_date|speed|UsbPolicy=DISABLED)
  VirtualSystem/(CreationDate|ExportDate|DeleteProtected|SsoMethod|NumOfIoThreads|Generation|*CompatibilityVersion|VmType)
  VirtualSystem/(ResumeBehavior|MinAllocatedMem|MaxMemorySizeMb|Priority|CreatedByUserId|*Migrat*|IsSpice*|*Template(Id|Name))
  VirtualSystem/(AllowConsoleReconnect|ConsoleDisconnectAction*|ClusterName|Origin|quota_id|DefaultDisplayType|(Stop|Boot)Time)
  VirtualSystem/(IsSmartcardEnabled|IsStateless|IsRunAndPause|AutoStartup|IsBootMenuEnabled|TrustedService|UseHostCpu)=false
  VirtualSystem/((Comment|Custom(EmulatedMachine|CpuName)|*definedProperties)=|TimeZone=Etc/GMT|default_boot_sequence=0)`;

export const isHarmless = oneOf(standard + vmware + virtualBox + oVirt);
