// Shell functions that compare the size of a copy with the room on each file system that will hold a part of it.

/**
 * For a program that has `volumeFunctions`. A size is a line with a number of kilobytes, a blank and a directory, which
 * need not exist.
 *
 * - `print_sizes DATA TARGET` prints the sizes of a copy of DATA in the directory TARGET, with the tablespaces in their
 *   locations.
 * - `require_room` reads sizes, and exits unless each file system has room for its sum.
 */
export const sizeFunctions = `size_of() { du -skLc -- "$@" | tail -n 1 | cut -f 1; }
print_sizes() (
  echo "$(size_of "$1/base" "$1/global") $2"
  for link in "$1"/pg_tblspc/[0-9]*; do
    [ ! -L "$link" ] || printf '%s %s\\n' "$(size_of "$link/PG_$(version_of "$1")"_*)" "$(location_of "$(link_target "$link")")"
  done
)
require_room() {
  while read -r size place; do
    while [ ! -d "$place" ]; do place=$(dirname -- "$place"); done
    printf '%s %s %s %s\\n' "$(stat -Lc %d -- "$place")" "$size" "$(free_kb "$place")" "$place"
  done | awk '{ needed[$1] += $2; free[$1] = $3; device = $1; sub(/^[^ ]* [^ ]* [^ ]* /, ""); place[device] = $0 }
    END { for (device in needed) if (needed[device] > free[device]) {
      printf "a copy of the data needs %d MB with its margin on the file system of %s, but only %d MB are free\\n", needed[device] / 1024, place[device], free[device] / 1024
      exit 1 } }' >&2
}
`;
