/** Where and how to log in, after applying ~/.ssh/config. */
export interface SshTarget {
  /** The address as the admin entered it, before the configuration was applied. */
  label: string;
  /** The name to resolve and connect to. */
  hostname: string;
  port: number;
  user: string;
  /** Name in known_hosts, if it is not the host name (HostKeyAlias). */
  hostKeyAlias?: string | undefined;
  /** Private key files in the order they are tried. */
  identities: Identity[];
  /** True to use only the listed key files, and agent keys only if they are among them. */
  identitiesOnly: boolean;
  /** Socket or pipe of the SSH agent. Null if there is none. */
  agent: string | null;
  /** known_hosts files. New keys are appended to the first. */
  knownHosts: string[];
  /** True to hash the names of new entries. */
  hashKnownHosts: boolean;
  /** The host to connect through. It may have a jump host itself. */
  jump?: SshTarget;
}

export interface Identity {
  path: string;
  /**
   * `entered`: by the admin for this host. `config`: from IdentityFile. `default`: the files that ssh tries
   * without configuration.
   */
  origin: 'entered' | 'config' | 'default';
}
