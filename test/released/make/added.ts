/* What a new folder gets beyond that of the release before. Entries that this has already are ignored. */

/** Lines of `vmware/single/commands.tsv`. */
export const addedCommands = [
  'copies-list\ttypes\t0\tcopies list --json',
  'replica-list\ttypes\t0\treplica list --json',
  'vault-list\ttypes\t0\tbackup vault list --json',
  'hooks-list\ttypes\t0\tbackup hooks list --json',
  'policy-show\ttypes\t0\tpolicy show --json',
  'vm-list\ttypes\t0\tvm list --json',
];

export const addedVariables = ['VMCL_SELF_TEST'];
