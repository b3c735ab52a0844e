import type {
  FileChoice,
  FilePlace,
  Lacks,
  Listing,
  Volume,
} from '../../../../contract/backups/pointFiles.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';

/** A download. */
export interface Content {
  /** Suggested name of the downloaded file. */
  name: string;
  /** In bytes, for a single file. Undefined for an archive, which is compressed on the fly. */
  size?: number;
  /** Rejects at its end if part of the data is missing. To cancel the download, stop reading. */
  data: AsyncIterable<Buffer>;
  /** What an archive lacks. It is known once `data` has ended. */
  lacks?: () => Lacks | undefined;
}

/** The file systems of a restore point, opened for reading. Calls must not overlap. */
export interface PointFiles {
  readonly volumes: readonly Volume[];
  list(place: FilePlace): Promise<Listing>;
  /** Without names, it packs the whole folder. */
  read(choice: FileChoice): Promise<Content>;
  close(): Promise<void>;
}

/** Opens a restore point. Takes seconds. */
export type OpenPointFiles = (source: Source) => Promise<PointFiles>;
