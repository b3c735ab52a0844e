"""Reads a simulated host with pyVmomi, VMware's own client, and prints what it saw as JSON.

usage: judge.py ADDRESS PORT, with root's password on standard input. The host must have the VM "web" with two snapshots.
"""
import json
import ssl
import sys
import time

from pyVim.connect import Disconnect, SmartConnect
from pyVmomi import SoapAdapter, VmomiSupport, vim, vmodl

Collector = vmodl.query.PropertyCollector
start_element = SoapAdapter.SoapDeserializer.StartElementHandler
end_element = SoapAdapter.SoapDeserializer.EndElementHandler
seen = {}


def fields_of(value):
    return value._GetPropertyList() if isinstance(value, VmomiSupport.DataObject) else []


def start_in_order(self, tag, attributes):
    """pyVmomi checks names and types. Its schema also has the order of fields."""
    names = [field.name for field in fields_of(self.stack[-1])] if self.stack else []
    name = tag.split(SoapAdapter.NS_SEP)[-1]
    if name in names:
        earlier = seen.setdefault(id(self.stack[-1]), [])
        assert not earlier or names.index(earlier[-1]) <= names.index(name), f"{name} comes after {earlier[-1]}"
        earlier.append(name)
    start_element(self, tag, attributes)


def end_complete(self, tag):
    """... and which of them must be there."""
    if self.stack:
        names = seen.pop(id(self.stack[-1]), [])
        for field in fields_of(self.stack[-1]):
            assert field.flags & VmomiSupport.F_OPTIONAL or field.name in names, f"{tag} lacks {field.name}"
    end_element(self, tag)


SoapAdapter.SoapDeserializer.StartElementHandler = start_in_order
SoapAdapter.SoapDeserializer.EndElementHandler = end_complete


def fault_of(work):
    try:
        work()
    except vmodl.MethodFault as fault:
        return fault._wsdlName
    return None


password = sys.stdin.read()
context = ssl._create_unverified_context()


def connect(pwd):
    return SmartConnect(host=sys.argv[1], port=int(sys.argv[2]), user="root", pwd=pwd, sslContext=context)


instance = connect(password)
content = instance.RetrieveContent()
collector = content.propertyCollector
view = content.viewManager.CreateContainerView(content.rootFolder, [], True)
kinds = [vim.VirtualMachine, vim.HostSystem, vim.Datastore, vim.Network, vim.ComputeResource]
through_view = Collector.TraversalSpec(type=vim.view.ContainerView, path="view")
spec = Collector.FilterSpec(
    propSet=[Collector.PropertySpec(type=kind, all=True) for kind in kinds],
    objectSet=[Collector.ObjectSpec(obj=view, skip=True, selectSet=[through_view])],
)
pages = [collector.RetrievePropertiesEx([spec], Collector.RetrieveOptions(maxObjects=3))]
while pages[-1].token:
    pages.append(collector.ContinueRetrievePropertiesEx(pages[-1].token))
objects = [found.obj for page in pages for found in page.objects]
vms = {vm.name: vm for vm in objects if isinstance(vm, vim.VirtualMachine)}
web = vms["web"]


def disks_of(holder):
    return [device for device in holder.config.hardware.device if isinstance(device, vim.vm.device.VirtualDisk)]


first = web.snapshot.rootSnapshotList[0]
second = first.childSnapshotList[0].snapshot
[disk] = disks_of(first.snapshot)
areas, offset = [], 0
while offset < disk.capacityInBytes:
    answer = web.QueryChangedDiskAreas(second, disk.key, offset, disk.backing.changeId)
    areas += [[area.start, area.length] for area in answer.changedArea]
    offset = answer.startOffset + answer.length

collector.CreateFilter(spec, False)
everything = collector.WaitForUpdatesEx("")
task = web.ReconfigVM_Task(vim.vm.ConfigSpec(changeTrackingEnabled=False))
while task.info.state == "running":
    time.sleep(0.05)
[update] = collector.WaitForUpdatesEx(everything.version).filterSet
[compute] = [found for found in objects if isinstance(found, vim.ComputeResource)]

report = {
    "product": content.about.fullName,
    "licence": content.licenseManager.licenses[0].editionKey,
    "objects": [len(objects), len(everything.filterSet[0].objectSet)],
    "states": {name: vm.runtime.connectionState for name, vm in vms.items()},
    "questions": [vm.runtime.question.message[0].id for vm in vms.values() if vm.runtime.question],
    "backings": [type(disk.backing)._wsdlName for disk in disks_of(vms["odd"])],
    "frozen": disk.backing.fileName,
    "areas": areas,
    "hardware": compute.environmentBrowser.QueryConfigOptionDescriptor()[-1].key,
    "task": task.info.state,
    "failedTasks": [task.info.error._wsdlName for task in content.taskManager.recentTask if task.info.error],
    "updated": web in [change.obj for change in update.objectSet],
    "faults": [
        fault_of(lambda: connect("wrong")),
        fault_of(lambda: web.QueryChangedDiskAreas(second, disk.key, 0, "52 00/1")),
        fault_of(web.PowerOffVM_Task),
        fault_of(lambda: vim.VirtualMachine("999", instance._stub).name),
    ],
}
Disconnect(instance)
report["afterLogout"] = fault_of(lambda: collector.CreateFilter(spec, False))
print(json.dumps(report))
