import { describe, expect, it } from '@jest/globals';
import { program } from '../../../cli/command-list.ts';
import { listCommands } from '../../../cli/command-tree.ts';
import { isList, takesValue } from '../../../cli/parameter.ts';
import { parseWithoutHandlers as parse } from './dry-parser.ts';

const commands = listCommands(program).filter(({ command }) => command !== undefined);

describe.each(commands)('$name', ({ name: command, positionals, options }) => {
  const required = positionals.filter(({ demandOption }) => demandOption === true).map(() => '20');
  const add = (...words: readonly string[]) => parse([...command.split(' ').slice(1), ...required, ...words]);

  it('reaches its handler', () => {
    expect(add().values).toBeDefined();
  });

  it('takes each switch twice', () => {
    const switches = options.filter((one) => !takesValue(one)).map(({ name }) => name);
    const { values } = add(...switches.flatMap((name) => [`--${name}`, `--${name}=yes`]));
    expect(switches.filter((name) => values?.[name] !== true)).toEqual([]);
  });

  it('settles each option that has a value', () => {
    for (const parameter of [...positionals, ...options].filter(takesValue)) {
      const flag = `--${parameter.name}`;
      const [once, twice, differing] = [add(flag, '20'), add(flag, '20', `${flag}=20`), add(flag, '20', flag, '1')];
      expect([flag, twice.values, twice.objections]).toEqual([flag, once.values, once.objections]);
      expect([flag, differing.objections.join().includes('is given more than once')]).toEqual([
        flag,
        !isList(parameter),
      ]);
    }
  });
});

const split = (line: string): readonly string[] => line.split(' ').map((word) => word.replace('""', ''));

it.each([
  ['serve --allow 10.0.0.0/24 --allow fd00::5,fd00::6', { allow: '10.0.0.0/24,fd00::5,fd00::6' }],
  ['serve --allow "" --user= --port 1 --port 1', { allow: '', user: '', port: 1 }],
  ['serve --server-port 5433 --serverPort=5433', { serverPort: 5433, allow: '' }],
  [
    'verify --only crash --only freeze region.yaml --max-gap 2m',
    { only: 'crash,freeze', file: 'region.yaml', maxGap: 120 },
  ],
  ['init --nodes a=1 --nodes b=2 --owner ""', { nodes: 'a=1,b=2', owner: '' }],
  ['feed status --region 1 --region 2 1 --watch 1min', { region: [2, 1], watch: 60 }],
  ['upgrade-postgres r.yaml --set work_mem=1 --set work_mem=2 --set work_mem=1', { set: { work_mem: '1' } }],
  ['check lag -w 5 --warning 5 -c7', { warning: '5', critical: '7' }],
  ['upgrade-postgres r.yaml --dryRun=yes', { dryRun: true }],
  ['wal prune --plan=yes --json=0 --keep-days 2w', { plan: true, json: false, keepDays: 14 }],
  ['resume --yes --no-yes', { yes: false }],
  ['resume --yes false', { yes: false }],
  ['standby 007 --resource 1e3', { node: '007', resource: '1e3' }],
  ['status --host 010 0x10', { host: ['010', '0x10'] }],
  ['pause --for 1h --why –cable', { why: '–cable' }],
])('cfha %s is accepted', (line, values) => {
  expect(parse(split(line))).toMatchObject({ objections: [], values });
});

it.each([
  ['pause --for 1h --why a --why b', '--why is given more than once, as "a" and as "b"'],
  ['check lag -w 5 -w6', '--warning is given more than once'],
  ['standby db1 --node db2', '--node is given more than once'],
  ['pause --for 1h --why.not a', 'Unknown argument: why.not'],
  ['resume --constructor x', 'Unknown argument: constructor'],
  ['pause --why --for 1h', '--why needs a value'],
  ['serve --no-port', 'there is no option --no-port: --port takes a value'],
  ['serve --no-allow', 'there is no option --no-allow'],
  ['stats', 'Unknown argument: stats'],
  ['backup lst', 'Unknown argument: lst'],
  ['serve --port', '--port needs a value'],
  ['serve --port ""', 'the value of --port is empty'],
  ['serve --port http', '--port: given "http"; expected a number'],
  ['feed repair --max-deletions NaN', 'expected a number'],
  ['feed status --region 1 east', 'one of them is not a number'],
  ['feed status --region 1 ""', 'an argument is empty'],
  ['switchover --to=', 'the value of --to is empty'],
  ['cleanup ""', 'an argument is empty'],
  ['cleanup -', '"-" is no argument'],
  ['cleanup -- db1', '"--" is not supported'],
  ['wal prune --plan=maybe', 'expected no value, true or false'],
  ['status —json', 'typographic dash'],
  ['wal prune --dry–run', 'typographic dash'],
  ['switchover --to\u00a0db2', 'no-break space'],
  ['history --since 2026-02-30', 'the date 2026-02-30 does not exist'],
])('cfha %s is refused', (line, cause) => {
  expect(parse(split(line)).objections.join()).toContain(cause);
});
