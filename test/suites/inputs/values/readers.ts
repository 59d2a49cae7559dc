// Times, sizes and durations that PostgreSQL or Pacemaker reads too.
import assert from 'node:assert/strict';
import { buildTargetSetting, parseTarget } from '../../../../backup/rules/target.ts';
import { parseDurationSeconds } from '../../../../lib/pacemaker/cib/values.ts';
import { parseMemorySetting } from '../../../../lib/postgres/settings/memory.ts';
import { parseDuration } from '../../../../lib/units/duration.ts';
import { kilobyte, parseSize } from '../../../../lib/units/size.ts';
import { asSuperuser, create, type Server } from '../../../harness/bootstrap/server.ts';
import { inRelease, type Release } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { suites } from '../../../harness/testbed/disks/rootfs.ts';

const times: readonly string[] = [
  '2026-12-19 14:30:05.123456+01',
  '2026-12-19T14:30:05.000001Z',
  '2026-12-19 14:30:59.999999812 -0330',
  '2026-12-31 24:00 UTC',
  '2026-10-25 01:59:59.5 Europe/Berlin',
  '2026-10-25 03:00 Europe/Berlin',
  '2028-02-29 9:00 Asia/Kathmandu',
];

function findTargetTime(text: string): string | undefined {
  const target = parseTarget(text, 0);
  return 'problem' in target ? assert.fail(target.problem) : buildTargetSetting(target)['recovery_target_time'];
}

async function compareWithPostgres(server: Server): Promise<readonly string[]> {
  await create(server);
  const claims = [
    ...times.map((text) => `timestamptz '${text}' = '${String(findTargetTime(text))}'`),
    ...['2 GB', '1.5tb', '16kB', '7 bytes'].map((text) => `pg_size_bytes('${text}') = ${String(parseSize(text))}`),
    ...['1.5GB', '010MB', '0x400', '1e3kB', '.5 MB', '+4096', '100000B'].map(
      (text) =>
        `pg_size_bytes(set_config('work_mem', '${text}', true)) = ${String(parseMemorySetting(text, kilobyte))}`,
    ),
    ...['30m', '1.5 hours', '1h 30min', '2w', '250us', 'P1DT2M'].map(
      (text) => `interval '${text}' = '${String(parseDuration(text))} ms'`,
    ),
  ];
  const answers = (await asSuperuser(server, claims.map((claim) => `SELECT ${claim};`).join('\n'))).split('\n');
  return claims.filter((_, n) => answers[n] !== 't').map((claim) => `PostgreSQL denies ${claim}`);
}

const cibDurations: readonly string[] =
  '20|20S| 20 sec|1500ms|2m|2 minutes|1hr|1.5h|1h30m|1d|2w|-5|PT1M30S|P1DT1S|P0DT1H|P10D|P1W|P1M'.split('|');

/** Prints the milliseconds of each argument, or 0 for an invalid one. Pacemaker 3 has renamed the function. */
const intervalProgram = `
import ctypes, ctypes.util, sys
library = ctypes.CDLL(ctypes.util.find_library('crmcommon'))
for text in sys.argv[1:]:
    ms = ctypes.c_uint()
    if hasattr(library, 'pcmk_parse_interval_spec'): library.pcmk_parse_interval_spec(text.encode(), ctypes.byref(ms))
    else: ms.value = library.crm_parse_interval_spec(text.encode())
    print(ms.value)`;

async function compareWithPacemaker({ run }: Release): Promise<readonly string[]> {
  const { code, stdout, stderr } = await run(['python3', '-c', intervalProgram, ...cibDurations]);
  assert.equal(code, 0, stderr);
  const answers = stdout.split('\n');
  return cibDurations.flatMap((text, n) => {
    const ms = String((parseDurationSeconds(text) ?? 0) * 1000);
    return ms === answers[n] ? [] : `"${text}" is ${ms} ms for cfha, and ${String(answers[n])} ms for Pacemaker`;
  });
}

export const valueReaderCases: readonly Case<Server>[] = [
  {
    name: 'values: times, sizes and durations mean what they mean to PostgreSQL',
    level: 'release',
    play: compareWithPostgres,
  },
  ...suites.map((suite): Case<Server> => ({
    name: `values: durations in the CIB mean what they mean to the Pacemaker of ${suite}`,
    level: 'full',
    play: () => inRelease(suite, compareWithPacemaker),
  })),
];
