import { filesCommand, serveFiles } from './linux/disk-process/serveFiles.ts';

// A disk process may start in the middle of a failover, so it does not load the rest of the program, which
// would take longer.
if (process.argv[2] === filesCommand) serveFiles();
else void import('./tools.ts').then(() => import('./vmcl.ts'));
