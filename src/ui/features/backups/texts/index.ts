import * as files from './files.ts';
import * as jobs from './jobs.ts';
import * as overview from './overview.ts';
import * as points from './points.ts';
import * as repositories from './repositories.ts';
import * as restore from './restore.ts';
import * as timeLine from './timeLine.ts';
import * as vaults from './vaults.ts';

export const texts = {
  ...overview,
  ...repositories,
  ...jobs,
  ...points,
  ...restore,
  ...files,
  ...timeLine,
  ...vaults,
};
