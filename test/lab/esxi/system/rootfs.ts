import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';

/** Those of BusyBox that ESXi has. It has no base64, bash, flock, mount, sudo, tr or truncate. */
const applets =
  `[ [[ ash awk basename cat chgrp chmod chown cp cut date dd diff dirname du echo egrep env expr false
  fgrep find getopt grep gunzip gzip head hexdump hostname id kill ln logger ls md5sum mkdir mkfifo mktemp more mv od
  printf pwd readlink rm rmdir sed seq setsid sh sha1sum sha256sum sha512sum sleep sort stat sync tail tar tee test time
  timeout touch true uname uniq unzip usleep vi wc which xargs zcat`.split(/\s+/);

/** Carried out by the host's process; see `relay.c`. */
const relayed = ['vim-cmd', 'vmkfstools', 'esxcli', 'vmware', 'df', 'auto-backup.sh', 'poweroff'];

const sshdConfig = `HostKey /etc/ssh/ssh_host_rsa_key
HostKey /etc/ssh/ssh_host_ecdsa_key
PubkeyAcceptedAlgorithms ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,rsa-sha2-256,rsa-sha2-512
KexAlgorithms ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-sha2-nistp521,diffie-hellman-group-exchange-sha256
Ciphers aes256-gcm@openssh.com,aes128-gcm@openssh.com,aes256-ctr,aes192-ctr,aes128-ctr
MACs hmac-sha2-256,hmac-sha2-512
AuthorizedKeysFile /etc/ssh/keys-%u/authorized_keys
PermitRootLogin yes
UsePAM yes
PasswordAuthentication no
KbdInteractiveAuthentication yes
AllowTcpForwarding no
AllowStreamLocalForwarding no
StrictModes no
DebianBanner no
PrintLastLog no
SetEnv PATH=/bin:/sbin
Subsystem sftp /usr/lib/openssh/sftp-server
`;

const pamConfig = `auth requisite pam_exec.so expose_authtok quiet /etc/pam.d/check-password
auth required pam_permit.so
account required pam_permit.so
session required pam_permit.so
`;

/** What sshd and its shells see as `/`. `boot.sh` adds this machine's libraries. */
export function makeRoot(root: string, host: string, parts: string, keys: string): void {
  const folders = `bin dev/pts etc/pam.d etc/ssh/keys-root etc/vmware/ssl proc tmp usr/lib usr/lib64 var/lock/vmfs
    var/log var/run vmfs/volumes`;
  for (const folder of folders.split(/\s+/)) mkdirSync(`${root}/${folder}`, { recursive: true });
  const files = {
    'etc/passwd': 'root:x:0:0:Administrator:/:/bin/sh\nsshd:x:100:100::/:/bin/false\n',
    'etc/group': 'root:x:0:\ntty:x:5:\n',
    'etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files\n',
    'etc/hostname': host,
    'etc/ld.so.preload': '/etc/vmware/vmkernel.so\n',
    'etc/pam.d/sshd': pamConfig,
    'etc/ssh/sshd_config': sshdConfig,
    'etc/ssh/keys-root/authorized_keys': '',
    ...Object.fromEntries(['null', 'zero', 'urandom', 'random', 'tty'].map((name) => [`dev/${name}`, ''])),
  };
  for (const [path, text] of Object.entries(files)) writeFileSync(`${root}/${path}`, text);
  const keyFiles = ['ecdsa_key', 'ecdsa_key.pub', 'rsa_key', 'rsa_key.pub'].map((name) => `ssh_host_${name}`);
  const copies = {
    'bin/busybox': '/bin/busybox',
    'bin/nohup': '/usr/bin/nohup',
    'bin/openssl': '/usr/bin/openssl',
    'bin/sshd': '/usr/sbin/sshd',
    'etc/vmware/relay': `${parts}/relay`,
    'etc/vmware/vmkernel.so': `${parts}/vmkernel.so`,
    'etc/vmware/ssl/rui.crt': `${keys}/rui.crt`,
    'etc/vmware/ssl/rui.key': `${keys}/rui.key`,
    ...Object.fromEntries(keyFiles.map((name) => [`etc/ssh/${name}`, `${keys}/${name}`])),
  };
  for (const [path, source] of Object.entries(copies)) copyFileSync(source, `${root}/${path}`);
  const links = {
    lib: 'usr/lib',
    lib64: 'usr/lib64',
    sbin: 'bin',
    run: 'var/run',
    'usr/bin': '../bin',
    'usr/sbin': '../bin',
    'dev/ptmx': 'pts/ptmx',
    'etc/pam.d/check-password': '../vmware/relay',
    ...Object.fromEntries(applets.map((name) => [`bin/${name}`, 'busybox'])),
    ...Object.fromEntries(relayed.map((name) => [`bin/${name}`, '../etc/vmware/relay'])),
  };
  for (const [path, target] of Object.entries(links)) symlinkSync(target, `${root}/${path}`);
}
