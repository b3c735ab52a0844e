import { Button } from '@patternfly/react-core';
import { texts } from '../texts.ts';
import { csvText } from './csv.ts';
import { download } from './download.ts';

interface ExportCsvProps {
  /** File name without its extension, e.g. "vms-of-prod-a". */
  name: string;
  /** Rows of cells, headings first. Called when the button is pressed. */
  lines: () => string[][];
}

/** Saves a list as shown: filtered and sorted. */
export function ExportCsv({ name, lines }: ExportCsvProps) {
  const save = () => {
    const file = `${name.replaceAll(/[^A-Za-z0-9.-]+/g, '_')}.csv`;
    download({ name: file, type: 'text/csv', text: csvText(lines()) });
  };
  return (
    <Button variant="secondary" onClick={save}>
      {texts.exportCsv}
    </Button>
  );
}
