import { expect, it } from '@jest/globals';
import { findFileProblems } from '../../../../bootstrap/init/answers/answer-problems.ts';
import { buildRegionFile, questions, type Answers } from '../../../../bootstrap/init/answers/questions.ts';
import { addApplications, fitAnswers } from '../../../../bootstrap/init/source/applications.ts';
import { parseServer } from '../../../../bootstrap/init/source/questions.ts';

const answers = Object.fromEntries(Object.entries(questions).map(([name, { example }]) => [name, example])) as Answers;
const survey = {
  major: 15,
  isSuperuser: true,
  databases: [
    { name: 'archive', owner: 'keeper', mayLogIn: false },
    { name: 'redmine', owner: 'redmine', mayLogIn: true },
    { name: 'zabbix', owner: 'zabbix', mayLogIn: true },
  ],
  md5Roles: [],
  rules: [],
};

it.each([
  ['10.0.0.1', { user: 'postgres', address: '10.0.0.1', port: 5432 }],
  ['admin@10.0.0.1:5433', { user: 'admin', address: '10.0.0.1', port: 5433 }],
  ['fd00::1', { user: 'postgres', address: 'fd00::1', port: 5432 }],
  ['[fd00::1]:5433', { user: 'postgres', address: 'fd00::1', port: 5433 }],
  ['10.0.0.1:0', undefined],
  ['admin:secret@10.0.0.1', undefined],
])('cfha init reads the server %s', (text, server) => expect(parseServer(text)).toEqual(server));

it.each([
  [{}, 'redmine', 'redmine'],
  [{ database: 'zabbix' }, 'zabbix', 'zabbix'],
  [{ owner: 'zabbix' }, 'zabbix', 'zabbix'],
  [{ database: 'zabbix', owner: 'other' }, 'zabbix', 'other'],
  [{ database: 'new' }, 'new', 'app'],
])('the source replaces only the proposed answers: %j', (given, database, owner) =>
  expect(fitAnswers({ ...answers, ...given }, survey)).toMatchObject({ database, owner }),
);

it('names the databases of the source and their owners, and writes no rule itself', () => {
  const { file, notes } = addApplications(buildRegionFile(fitAnswers(answers, survey)), survey);
  expect(file.postgres).toMatchObject({
    databases: [
      { name: 'archive', owner: 'keeper' },
      { name: 'zabbix', owner: 'zabbix' },
    ],
    roles: [{ name: 'keeper', login: false }, { name: 'zabbix' }],
  });
  expect(file.postgres).not.toHaveProperty('access');
  expect(notes).toEqual([]);
  expect(findFileProblems(answers, file)).toEqual([]);
});
