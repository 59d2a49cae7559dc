// The guards of docs/internals/threat-model.md for terminals, arguments, the login between sites and named CAs.
import type { Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { argumentCases } from './arguments.ts';
import { namedCaCase } from './named-ca.ts';
import { siteLoginCases } from './site-login.ts';
import { terminalCases } from './terminal.ts';

export const guardCases: readonly Case<Server>[] = [...terminalCases, ...argumentCases, ...siteLoginCases, namedCaCase];
