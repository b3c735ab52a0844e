/** In a folder that is emptied when the host boots. */
export const LOCK_PATH = '/run/minime-deployment';
/** A lock that was not renewed for this long counts as abandoned: its console crashed, or is out of touch. */
const ABANDONED_S = 60;

/** Exit code if another console has the lock. It differs from those of the shell and flock. */
export const HELD = 75;

/**
 * $1 take, renew or release; $2 the lock; $3 token of the console; $4 seconds after which a lock counts as
 * abandoned; $5 who has it; $6 for what. Prints who else has it, for what, and for how many seconds. Time is the
 * uptime of the host, which no one sets. A file that only root can open is locked meanwhile, so that of two consoles
 * only one finds an abandoned lock. It is removed afterwards, so whoever has waited for it opens it again.
 */
const SCRIPT = `
umask 077
turn=$2.turn
while exec 9>>"$turn"; do
  flock --wait 10 9 || exit 1
  [ ! /proc/self/fd/9 -ef "$turn" ] || break
done
trap 'rm -f -- "$turn"' EXIT
read -r now _ </proc/uptime || exit 1
now=\${now%%.*}
token= begun= renewed= by= work=
[ ! -f "$2" ] || { read -r token; read -r begun; read -r renewed; read -r by; read -r work; } <"$2"
case $begun:$renewed in :* | *: | *[!0-9:]*) token= begun=$now renewed=$now ;; esac
held() {
  printf '%s\\n' "$by" "$work" "$((now - begun))"
  exit ${HELD}
}
case $1 in
  take)
    [ -z "$token" ] || [ "$((now - renewed))" -ge "$4" ] || held
    begun=$now
    ;;
  renew) [ "$token" = "$3" ] || held ;;
  release)
    [ "$token" != "$3" ] || rm -f -- "$2"
    exit
    ;;
esac
printf '%s\\n' "$3" "$begun" "$now" "$5" "$6" >"$2"
`;

export interface LockHolder {
  /** The admin, as shown to others. */
  by: string;
  /** What the admin does there. */
  work: string;
}

/** The command that takes, renews or releases the lock of a host. */
export function lockCommand(
  what: 'take' | 'renew' | 'release',
  token: string,
  { by, work }: LockHolder,
  abandonedS = ABANDONED_S,
): string[] {
  const asLine = (text: string) => text.replaceAll(/\p{Cc}+/gu, ' ');
  const options = [token, String(abandonedS), asLine(by), asLine(work)];
  return ['/bin/sh', '-c', SCRIPT, 'minime-lock', what, LOCK_PATH, ...options];
}

/** Who has the lock, from the output of the command. Empty if the host was restarted or the lock is gone. */
export function holderIn(output: string): LockHolder & { minutes: number } {
  const [by = '', work = '', seconds = ''] = output.split('\n').map((line) => line.slice(0, 300));
  return { by, work, minutes: Math.round(Number(seconds) / 60) || 0 };
}
