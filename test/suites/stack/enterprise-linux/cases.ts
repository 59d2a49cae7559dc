// The cases for Enterprise Linux: SELinux, FIPS mode and dnf.
import type { Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { packageCases } from './packages.ts';
import { selinuxCases } from './selinux.ts';
import { serverCases } from './server.ts';

export const enterpriseLinuxCases: readonly Case<Server>[] = [...selinuxCases, ...serverCases, ...packageCases];
