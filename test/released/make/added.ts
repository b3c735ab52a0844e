/* What a new folder gets beyond that of the release before. Entries that this has already are ignored. */

/** Lines of `vmware/single/commands.tsv`. */
export const addedCommands = [
  'copies-list\ttypes\t0\tcopies list --json',
  'replica-list\ttypes\t0\treplica list --json',
  'vault-list\ttypes\t0\tbackup vault list --json',
];

export const addedVariables = ['VMCL_SELF_TEST'];
