// Loads Node's HTTPS on demand, because the agent's snapshot cannot contain it (docs/decisions/0011).
import type * as https from 'node:https';

export const loadHttps = (): typeof https => process.getBuiltinModule('node:https');
