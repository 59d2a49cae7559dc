// The installation script against the real dnf, with a repository that has only PostgreSQL 13.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { installScripts } from '../../../../bootstrap/hosts/packages/packages.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { placeStandIns } from './stand-ins.ts';

const specFile = `Name: postgresql-server
Version: 13.20
Release: 1
Summary: Stands for the server
License: PostgreSQL
Provides: postgresql-contrib
%description
%install
touch %{buildroot}/postgres
%files
/postgres
`;

const buildRepository =
  'cd "$0"; cat >spec; rpmbuild -bb --quiet --define "_topdir $0" spec; createrepo_c --quiet RPMS';

async function installOnlyWantedVersion({ root }: Server): Promise<void> {
  installPackages({ dnf: '/usr/bin/dnf', rpm: '/usr/bin/rpmbuild', 'createrepo-c': '/usr/bin/createrepo_c' });
  await must(['sh', '-euc', buildRepository, root], specFile);
  const options = `--installroot=${root}/node --releasever=9 --nogpgcheck --repofrompath=local,${root}/RPMS --repo=local`;
  const onNode = placeStandIns(root, { dnf: `exec /usr/bin/dnf ${options} "$@"` });
  const install = (version: string): Promise<string> =>
    must([...onNode, 'sh', '-euc', installScripts.redhat, 'packages', version]);
  await assert.rejects(install('17'), /does not offer PostgreSQL 17/);
  assert.equal(existsSync(`${root}/node/postgres`), false);
  await install('13');
  assert.equal(existsSync(`${root}/node/postgres`), true);
}

export const packageCases: readonly Case<Server>[] = [
  {
    name: 'EL: dnf installs nothing if it lacks the wanted version of PostgreSQL',
    level: 'full',
    play: installOnlyWantedVersion,
  },
];
