// @vitest-environment happy-dom
import { cleanup, fireEvent, render, screen } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, expect, it } from 'vitest';
import { DiskPicker } from './DiskPicker.tsx';
import { newJob, readJob } from './jobForm.ts';

afterEach(cleanup);

const vmWith = (name, disks, home = 'kvm1') => ({ uuid: crypto.randomUUID(), name, home, disks });
const twoDisks = [{ target: 'vda' }, { target: 'vdb' }];

/** Returns a function that reads the job as it would be saved. */
function show(rows, job = {}, points = []) {
  const vms = { rows, nameOf: (uuid) => rows.find((vm) => vm.uuid === uuid)?.name ?? 'unknown VM' };
  let now;
  function Shown() {
    const [form, setForm] = useState({ ...newJob('Main'), ...job });
    now = form;
    const change = (exclude) => setForm({ ...form, exclude });
    return <DiskPicker form={form} vms={vms} points={points} problem={undefined} onChange={change} />;
  }
  render(<Shown />);
  return () => readJob(now, [], rows);
}

const tick = (label) => fireEvent.click(screen.getByLabelText(label));
const offered = () =>
  [...document.querySelectorAll('[type=checkbox]')].map((box) => box.labels[0].textContent);

it.each(['cdrom', 'floppy', 'lun'])('leaves out some disks of one of two namesakes with a %s', (device) => {
  const vms = ['kvm1', 'kvm2'].map((home) => vmWith('db', [...twoDisks, { target: 'sda', device }], home));
  const read = show(vms);
  expect(offered()).toHaveLength(device === 'lun' ? 6 : 4);
  tick('db on kvm2: vdb');
  expect(read().value.exclude).toEqual([{ vm: vms[1].uuid, disk: 'vdb' }]);
  tick('db on kvm2: vda');
  expect(read().problems.exclude).toContain('leaves no disk of db');
});

it('offers what the VMs of the job can do without, and what no backup can read', () => {
  const [db, web, other] = [
    vmWith('db', twoDisks),
    vmWith('web', [{ target: 'vda' }]),
    vmWith('other', twoDisks),
  ];
  const leftOut = [
    { target: 'filesystem0', kind: 'unsupported' },
    { target: 'sda', kind: 'medium' },
  ];
  const read = show([db, web, other], { except: [other.uuid] }, [{ uuid: web.uuid, last: { leftOut } }]);
  expect(offered()).toEqual(['db: vda', 'db: vdb', 'web: filesystem0']);
  tick('web: filesystem0');
  expect(read().value.exclude).toEqual([{ vm: web.uuid, disk: 'filesystem0' }]);
});

it('keeps the disks of a stored job that are not listed now, until their tick is removed', () => {
  const db = vmWith('db', twoDisks);
  const crm = vmWith('crm', [
    { target: 'sda', slot: 'scsi0:0' },
    { target: 'sdb', slot: 'scsi0:2' },
  ]);
  const exclude = [
    { vm: db.uuid, disk: 'vdc' },
    { vm: crm.uuid, disk: 'sdb', slot: 'scsi0:1' },
    { vm: crypto.randomUUID(), disk: 'vdb' },
    { disk: 'vdz' },
  ];
  const read = show([db, crm], { exclude });
  expect(offered().slice(0, 4)).toEqual(['crm: scsi0:1', 'db: vdc', 'Every VM: vdz', 'unknown VM: vdb']);
  expect(screen.getByLabelText('crm: sdb').checked).toBe(false);
  tick('db: vdb');
  expect(read().value.exclude).toEqual([...exclude, { vm: db.uuid, disk: 'vdb' }]);
  tick('db: vdc');
  expect(read().value.exclude).not.toContainEqual(exclude[0]);
  tick('db: vdc');
  expect(read().value.exclude).toContainEqual(exclude[0]);
});

it('follows a disk on VMware whose name has shifted', () => {
  const crm = vmWith(
    'crm',
    ['sda', 'sdb', 'sdc'].map((target, unit) => ({ target, slot: `scsi0:${unit}` })),
  );
  const read = show([crm], { exclude: [{ vm: crm.uuid, disk: 'sdb', slot: 'scsi0:2' }] });
  expect(screen.getByLabelText('crm: sdc').checked).toBe(true);
  expect(read().value.exclude).toEqual([{ vm: crm.uuid, disk: 'sdc', slot: 'scsi0:2' }]);
});

it('shows a disk as left out if the job leaves it out of every VM', () => {
  const read = show([vmWith('db', twoDisks)], { exclude: [{ disk: 'vdb' }] });
  expect(screen.getByLabelText('db: vdb')).toMatchObject({ checked: true, disabled: true });
  tick('Every VM: vdb');
  expect(screen.getByLabelText('db: vdb')).toMatchObject({ checked: false, disabled: false });
  expect(read().value.exclude).toBeUndefined();
});

it('finds a disk beyond the end of a long list', () => {
  show(Array.from({ length: 31 }, (_, number) => vmWith(`vm${number}`, twoDisks)));
  screen.getByText('2 more: search for them');
  fireEvent.change(screen.getByLabelText(/^Find a disk/), { target: { value: 'VM30' } });
  expect(offered()).toEqual(['vm30: vda', 'vm30: vdb']);
});
