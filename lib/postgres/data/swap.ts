// Shell programs that put a staged copy in place of the data, with tablespaces and linked WAL (volumes.ts). The
// programs run as the service user, while no server runs, and can be repeated after an interruption. Arguments: the
// data directory, the path that the new data get (often the same), and a time stamp.
//
//   DATA.cfha-next               the staged copy: pg_wal is a directory, and pg_tblspc/OID leads to LOCATION/cfha-next.
//   DATA.cfha-former             the former data, with their tablespaces in LOCATION/cfha-former.
//   DATA.cfha-abandoned-STAMP    data that a way back has replaced; only an administrator removes them.
import { volumeFunctions } from './volumes.ts';

const functions = `${volumeFunctions}
umask 077; cd /
is_vacant() { [ ! -e "$1" ] || [ -z "$(find "$1" -mindepth 1 -maxdepth 1 ! \\( -name pg_wal -type l \\) -print -quit)" ]; }
vacate() { rm -f -- "$1/pg_wal"; [ ! -e "$1" ] || rmdir -- "$1"; }
abandon() {
  if is_vacant "$1"; then vacate "$1"; else require_replaceable "$1"; mv -T -- "$1" "$1.cfha-abandoned-$2"; sync -- "\${1%/*}"; fi
  detach "$1.cfha-abandoned-$2" "cfha-abandoned-$2\${3:-}"
}
discard() { discard_tablespaces "$1" "$2"; rm -rf --one-file-system -- "$1"; }
`;

const formatCheck = (absent: string): string => `${functions}require_replaceable "$1"
for path in ${absent} "$1"/pg_tblspc/*/cfha-former; do
  [ ! -e "$path" ] || fail "$(realpath -- "$path") exists. Move it away"
done
for link in "$1"/pg_tblspc/[0-9]*; do [ ! -d "$link" ] || make_location "$(link_target "$link")"; done
[ ! -L "$1/pg_wal" ] || require_wal_room "$(wal_kb "$1/pg_wal")" "$1"`;

export const swapScripts = {
  /** Fails if the data cannot be swapped. Changes nothing. */
  check: formatCheck('"$1.cfha-former" "$1.cfha-next"'),

  /** Like `check`, for a caller that may have staged its copy already. */
  checkBesideNext: formatCheck('"$1.cfha-former"'),

  /**
   * Keeps the data as DATA.cfha-former, and puts DATA.cfha-next in place. A node without that copy gets a directory
   * without data.
   */
  replace: `${functions}
if [ -e "$1.cfha-former" ] && [ ! -e "$1.cfha-next" ] && [ -e "$2" ]; then exit 0; fi
mkdir -p -- "\${2%/*}" "$1.cfha-next"
if [ ! -e "$1.cfha-former" ]; then
  mkdir -p -- "$1"; prepare_swap "$1" "$1.cfha-next"
  mv -T -- "$1" "$1.cfha-former"; sync -- "\${1%/*}"
fi
is_vacant "$2" || fail "$2 exists beside $1.cfha-former. Move one of them away"
detach "$1.cfha-former" cfha-former; attach "$1.cfha-next"
mv -T -- "$1.cfha-next" "$2"; sync -- "\${1%/*}" "\${2%/*}"`,

  /** Puts DATA.cfha-former back, also after an interrupted `replace`. The new data are abandoned. */
  returnFormer: `${functions}[ -e "$1.cfha-former" ] || exit 0
detach "$1.cfha-former" cfha-former; detach "$1.cfha-next" cfha-next; abandon "$2" "$3"
attach "$1.cfha-former"
mv -T -- "$1.cfha-former" "$1"; sync -- "\${1%/*}"`,

  /**
   * Abandons the present and the former data, and leaves a directory without data. The link pg_wal still leads to the
   * node's WAL volume.
   */
  empty: `${functions}mkdir -p -- "$1.cfha-empty"
if [ -e "$1.cfha-former" ]; then detach "$1.cfha-former" cfha-former; detach "$1.cfha-next" cfha-next; fi
for link in "$1.cfha-former/pg_wal.cfha-volume" "$1/pg_wal" "$2/pg_wal"; do
  [ ! -L "$link" ] || ln -sfn -- "$(link_target "$link")" "$1.cfha-empty/pg_wal"
done
abandon "$1.cfha-former" "$3" -former; abandon "$2" "$3"
[ "$1" = "$2" ] || abandon "$1" "$3" -before
mv -T -- "$1.cfha-empty" "$1"; sync -- "\${1%/*}"`,

  /** Removes DATA.cfha-former with its tablespaces. */
  removeFormer: `${functions}discard "$1.cfha-former" "$2"`,

  /**
   * Removes DATA.cfha-next with its tablespaces, also those that pg_upgrade has made, and those of a copy that has no
   * links yet.
   */
  removeNext: `${functions}discard "$1.cfha-next" "$1"
for side in "$1"/pg_tblspc/*/cfha-next; do rm -rf --one-file-system -- "$side"; done`,
} as const;
