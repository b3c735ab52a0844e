/**
 * What Minime does with each keyword of ssh_config(5), up to OpenSSH 10.1 and with those of Debian and Apple.
 *
 * | role       | it concerns                                            | the line is named                     |
 * |------------|--------------------------------------------------------|---------------------------------------|
 * | followed   | where and as whom to connect                           | if its value cannot be followed       |
 * | irrelevant | terminals, forwardings, logs: what Minime does not use | never                                 |
 * | way-in     | another way to log in                                  | if the connection fails               |
 * | algorithms | encryption                                             | always; the system's only on failure  |
 * | guard      | which hosts ssh would refuse                           | always                                |
 * | unknown    | anything                                               | always                                |
 */
export type Role = keyof typeof KEYWORDS | 'unknown';

const KEYWORDS = {
  followed: `AddressFamily BindAddress BindInterface CanonicalDomains CanonicalizeFallbackLocal
    CanonicalizeHostname CanonicalizeMaxDots ConnectTimeout GlobalKnownHostsFile HashKnownHosts HostKeyAlias
    HostName IdentitiesOnly IdentityAgent IdentityFile IgnoreUnknown KbdInteractiveAuthentication
    PasswordAuthentication Port PreferredAuthentications ProxyCommand ProxyJump PubkeyAuthentication
    RefuseConnection StrictHostKeyChecking Tag User UserKnownHostsFile`,
  irrelevant: `AddKeysToAgent ChannelTimeout Cipher ClearAllForwardings Compression CompressionLevel
    ConnectionAttempts ControlMaster ControlPersist DynamicForward EnableEscapeCommandline EnableSSHKeysign
    EscapeChar ExitOnForwardFailure FallBackToRsh FingerprintHash ForkAfterAuthentication ForwardAgent
    ForwardX11 ForwardX11Timeout ForwardX11Trusted GatewayPorts GlobalKnownHostsFile2 GSSAPIClientIdentity
    GSSAPIDelegateCredentials GSSAPIKexAlgorithms GSSAPIRenewalForcesRekey GSSAPIServerIdentity GSSAPITrustDns
    HostbasedAcceptedAlgorithms HostbasedKeyTypes IPQoS KeepAlive LocalCommand LocalForward LogLevel LogVerbose
    NumberOfPasswordPrompts ObscureKeystrokeTiming PermitLocalCommand PermitRemoteOpen Protocol
    ProtocolKeepAlives ProxyUseFdpass RekeyLimit RemoteForward RequestTTY RhostsAuthentication
    RhostsRSAAuthentication RSAAuthentication SendEnv ServerAliveCountMax ServerAliveInterval SessionType SetEnv
    SetupTimeOut StdinNull StreamLocalBindMask StreamLocalBindUnlink SyslogFacility TCPKeepAlive Tunnel
    TunnelDevice UpdateHostKeys UseBlacklistedKeys UsePrivilegedPort UserKnownHostsFile2 UseRoaming UseRsh
    VersionAddendum VisualHostKey WarnWeakCrypto XAuthLocation`,
  'way-in': `AppleMultipath BatchMode CertificateFile ControlPath GSSAPIAuthentication GSSAPIKeyExchange
    HostbasedAuthentication KbdInteractiveDevices NoHostAuthenticationForLocalhost PKCS11Provider RemoteCommand
    SecurityKeyProvider SmartcardDevice UseKeychain VerifyHostKeyDNS`,
  algorithms: `CASignatureAlgorithms Ciphers HostKeyAlgorithms KexAlgorithms MACs PubkeyAcceptedAlgorithms
    RequiredRSASize`,
  guard: 'CanonicalizePermittedCNAMEs CheckHostIP KnownHostsCommand RevokedHostKeys',
};

const ROLES = new Map(
  Object.entries(KEYWORDS).flatMap(([role, keywords]) =>
    keywords.split(/\s+/).map((keyword) => [keyword.toLowerCase(), role as Role] as const),
  ),
);

const OLD_NAMES = new Map([
  ['challengeresponseauthentication', 'kbdinteractiveauthentication'],
  ['skeyauthentication', 'kbdinteractiveauthentication'],
  ['tisauthentication', 'kbdinteractiveauthentication'],
  ['dsaauthentication', 'pubkeyauthentication'],
  ['identityfile2', 'identityfile'],
  ['pubkeyacceptedkeytypes', 'pubkeyacceptedalgorithms'],
]);

/** Today's name of a keyword, in lower case. */
export function keywordOf(written: string): string {
  return OLD_NAMES.get(written.toLowerCase()) ?? written.toLowerCase();
}

export function roleOf(keyword: string): Role {
  return ROLES.get(keyword) ?? 'unknown';
}
