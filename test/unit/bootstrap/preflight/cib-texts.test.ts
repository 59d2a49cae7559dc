import { expect, it } from '@jest/globals';
import { listRequiredPrograms } from '../../../../bootstrap/hosts/survey.ts';
import { listHostFindings } from '../../../../bootstrap/preflight/findings/hosts.ts';
import { aFile, aSpec, aSurvey } from '../pretend-hosts.ts';

it.each([
  ['/bin/cp /büro/%f %p', '2.0.5', ['TEXT_NOT_ASCII']],
  ['/bin/cp /büro/%f %p', '2.1.5', []],
  ['/bin/cp /büro/%f "%p"', '2.1.5', ['TEXT_NOT_ASCII']],
  ['/bin/cp /büro/%f "%p"', '2.1.8', []],
])('the restore command %s with Pacemaker %s has the findings %j', (command, pacemaker, codes) => {
  const archive = { archive_command: '/bin/cp %p /wal/%f', restore_command: command };
  const spec = aSpec({ postgres: { ...aFile.postgres, archive } });
  const survey = { ...aSurvey, programs: listRequiredPrograms(spec), versions: { ...aSurvey.versions, pacemaker } };
  expect(listHostFindings('db1', survey, { spec, arch: 'x64' }).map(({ code }) => code)).toEqual(codes);
});
