import { documentsIn } from '../../../../src/host/adapters/linux/pacemaker/documents.ts';
import { child, parseXml, type XmlElement } from '../../../../src/util/xml.ts';
import { endedFailover } from '../../../lab/failover/ended.ts';
import { openBareLab } from '../../../support/openLab.ts';
import { documentFiles, filesIn, type Recording } from '../../formats/recording.ts';
import { LabRecorder } from './labRecorder.ts';

/** Three lab hosts lose one of them. This gives the files of the scripts that embedded hosts do not run. */
export async function recordCluster(): Promise<Recording> {
  const { lab, console_ } = await openBareLab({ name: process.env.MINIME_LAB ?? 'samples', hosts: 3 });
  try {
    await lab.addVm('n3', { name: 'web' });
    await lab.startVm('n3', 'web');
    await console_.deploy();
    const recorder = new LabRecorder(lab);
    await recorder.output('peers', 'peers');
    await recorder.output('backup-add-disk', `backup add-disk san-1 ${lab.devices.spare} --yes`);
    await recorder.output('backup-remove-disk', 'backup remove-disk san-1 --yes');

    await lab.exec('n3', ['vmcl', 'sync']);
    const clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
    const since = Date.now();
    await lab.kill('n3');
    const { owners } = await endedFailover(console_, clusterId, { kind: 'failover', failed: ['n3'], since });
    recorder.host = owners.at(-1)?.host ?? '';
    const cib = parseXml(await recorder.shell('cibadmin --query'), 'cib');
    const documents = documentFiles(documentsIn(child(cib, 'configuration') as XmlElement));
    const beats = Object.entries(filesIn({ vms: lab.sharedDirectory })).filter(([path]) =>
      path.includes('/.minime-'),
    );
    recorder.keep('after a failover', {
      files: { ...(await recorder.files()), ...documents, ...Object.fromEntries(beats) },
    });
    return recorder.recording;
  } finally {
    await console_.close();
    await lab.down();
  }
}
