// Faults that the application meets, and a session of the superuser on the primary does not.
import { vipAddress } from '../../testbed/layout.ts';
import { removeFile, type Fault } from '../fault.ts';

function alter(name: string, [cause, repair]: readonly [string, string]): Fault {
  return { name, places: ['region'], cause: `sql "${cause}"`, repair: `sql "${repair}"`, inPairs: 'first' };
}

/** The application's database is the newest one. */
const relationMap = '"$data/base/$(ls "$data/base" | sort -n | tail -1)/pg_filenode.map"';

/** Only the printed commands may end these faults, so none is `named`. */
export const application: readonly Fault[] = [
  alter('application-password-expired', [
    "alter role cloudforms valid until '2001-01-01'",
    "alter role cloudforms valid until 'infinity'",
  ]),
  alter('application-limit-reached', [
    'alter role cloudforms connection limit 0',
    'alter role cloudforms connection limit -1',
  ]),
  {
    name: 'database-damaged',
    places: ['primary', 'standby'],
    ...removeFile(relationMap),
    lasts: `test ! -e ${relationMap}`,
  },
  {
    name: 'colocation-lost',
    places: ['region'],
    cause: `cibadmin --delete-all --force --xpath "//rsc_colocation[@rsc='pgvip']"`,
    lasts: '! cibadmin --query --scope constraints | grep -q rsc_colocation',
    inPairs: 'first',
  },
  {
    name: 'virtual-ip-doubled',
    places: ['standby'],
    cause: `ip address add ${vipAddress}/24 dev eth0
      $(find /usr/lib /usr/libexec -name send_arp | head -1) -i 200 -r 3 -p /run/arp.pid eth0 ${vipAddress} auto not_used not_used`,
  },
  {
    name: 'includes-lost',
    places: ['all'],
    cause: `sed -i -E '/^include.*(rep_mode|recovery)/d' "$data/postgresql.conf"; reload`,
    inPairs: 'first',
  },
];
