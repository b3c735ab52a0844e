import { hostPaths } from '../contract/hostPaths.ts';

/** The host program's logger calls `tracingChannel`, which came with this release. */
export const OLDEST_NODE = '18.19';

/** Takes the version of a package too: "1:18.19.1+dfsg-6". */
export const isNewEnough = (version: string): boolean =>
  /^(\d+:|v)?(18\.(19|2\d)|[2-9]\d)(\.|$)/.test(version);

/** What `vmcl` runs if `hostPaths.node` does not exist. */
export const USUAL_NODE = '/usr/bin/node';

/**
 * A line for scripts that try a Node before Minime's module for SELinux is loaded. Debian's policy, which has this boolean,
 * forbids even root the executable memory that Node compiles into.
 */
export const WITHOUT_COMPILER =
  '[ ! -e /sys/fs/selinux/booleans/allow_execmem ] || export NODE_OPTIONS=--jitless';

/** Best first. Fedora and SUSE install versions side by side, as node-24 and node24. */
const places = [
  ...[hostPaths.node, USUAL_NODE, '/usr/bin/node-[0-9]*', '/usr/bin/node[0-9]*', '/usr/local/bin/node'],
  ...['/opt/node*/bin/node', '/usr/local/lib/nodejs/*/bin/node', '/snap/node/current/bin/node'],
  ...['/root/.nvm/versions/node/*/bin/node', '"$(command -v node)"'],
];

/**
 * Shell functions. `find_node` leaves the first Node that will do in $node, or fails. For each that it looks at, it
 * prints `STATE VERSION PATH`.
 *
 * Root will run that file, so no one else may be able to replace it, a link on the way to it, or a folder above
 * either. Such a file is not even asked for its version. Whoever can write to the system's own folders is root anyway.
 */
export const FIND_NODE = `
only_root() (
  path=$1
  while :; do
    case $path in '' | /usr | /usr/bin | /usr/lib) exit 0 ;; /*) ;; *) exit 1 ;; esac
    if [ -L "$path" ]; then
      to=$(readlink -- "$path") || exit
      case $to in /*) ;; *) to=\${path%/*}/$to ;; esac
      only_root "$to" || exit
    else
      case $(stat -c '%u %A' -- "$path") in '0 '?????-??-?) ;; *) exit 1 ;; esac
    fi
    path=\${path%/*}
  done
)
try_node() {
  version=$("$1" -p process.versions.node </dev/null) || version=
  case $version in
    '' | *[!0-9a-z.-]*) echo "broken - $1" ;;
    18.19.* | 18.2[0-9].* | [2-9][0-9].*) echo "good $version $1"; return ;;
    *) echo "old $version $1" ;;
  esac
  return 1
}
find_node() {
  for node in ${places.join(' ')}; do
    [ -f "$node" ] || continue
    if only_root "$node"; then try_node "$node" && return; else echo "unsafe - $node"; fi
  done
  return 1
}
`;
