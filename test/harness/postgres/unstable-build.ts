// A major version of PostgreSQL that only Debian unstable or experimental has. Its programs run on this machine with
// that suite's libraries.
import { rmSync } from 'node:fs';
import { fetchPackages } from '../testbed/disks/packages.ts';
import { must } from '../testbed/processes.ts';

// Unlike LD_LIBRARY_PATH, a path in the program does not reach the commands that a server starts.
const unpackScript = `umask 022; mkdir "$1"; cd "$1"
for file in "$2"/lib*.deb "$2"/zlib*.deb "$2"/patchelf_*.deb "$2"/postgresql*-"$3"_*.deb; do
  case $file in */lib*perl*) ;; *) dpkg-deb --extract "$file" . ;; esac
done
loader=$(echo "$1"/usr/lib/*-linux-gnu/ld-linux*); libraries=$(dirname "$loader")
for program in usr/lib/postgresql/"$3"/bin/*; do
  "$loader" --library-path "$libraries" usr/bin/patchelf --set-interpreter "$loader" --force-rpath --set-rpath "$libraries" "$program"
done
# a confined server sees only what its installation links to
ln -s "$libraries" usr/lib/postgresql/"$3"; ln -s "$1/usr/share/postgresql/$3" usr/lib/postgresql/"$3"/share`;

/** Unpacks the packages below `dir`, which must not exist. */
export async function unpackUnstableBuild(major: number, dir: string): Promise<void> {
  const folder = `${dir}.packages`;
  const names = [`postgresql-${major}`, `libpq5=${major}*`, 'patchelf'];
  await fetchPackages({ suite: 'sid', names, folder, status: '/dev/null' });
  await must('sh', ['-euc', unpackScript, 'unpack', dir, folder, String(major)]);
  for (const path of [folder, `${folder}.apt`]) rmSync(path, { recursive: true });
}
