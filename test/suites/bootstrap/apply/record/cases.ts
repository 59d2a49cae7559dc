// What the region knows about its changes, while they run and afterwards.
import assert from 'node:assert/strict';
import { shell } from '../../../../harness/region/words.ts';
import { untilFits } from '../../../../harness/waiting.ts';
import type { Team, TeamCase } from '../team.ts';

/** Repeats a line of shell on a node until its output matches, and returns that output. */
async function untilPrinted(
  { stage }: Team,
  [node, line]: readonly [string, string],
  pattern: RegExp,
): Promise<string> {
  const text = await untilFits(
    `${node}: ${line}: ${pattern.source}`,
    () => shell(stage, node, `${line} 2>&1 || true`),
    (said) => pattern.test(said),
  );
  stage.say(`${node}# ${line}\n${text}`);
  return text;
}

async function findRoles(team: Team): Promise<Readonly<Record<'primary' | 'standby', string>>> {
  const status = await untilPrinted(team, ['db1', 'cfha status'], /Failover works: +yes/);
  return /Writable:.*\(db1\)/.test(status) ? { primary: 'db1', standby: 'db2' } : { primary: 'db2', standby: 'db1' };
}

async function playUpdate(team: Team): Promise<void> {
  const { stage, alice, bob } = team;
  const { primary, standby } = await findRoles(team);
  const call = [
    'update region.yaml --yes --command',
    ': hunter2; echo patching; while [ -e /run/hold ]; do sleep 1; done',
  ] as const;
  await shell(stage, standby, 'touch /run/hold');
  const first = stage.on('admin', [
    'sh',
    '-c',
    'echo $$ >"$0"; exec "$@"',
    `${alice.path}/pid`,
    ...alice.formatCall(...call),
  ]);
  for (const node of [primary, standby])
    await untilPrinted(
      team,
      [node, 'cfha status'],
      /Under way: +cfha update by alice .*run the command[^]*To do: +wait/,
    );
  assert.doesNotMatch((await bob.cfha('status region.yaml --json')).text, /pcs cluster start|cfha unstandby/);
  for (const line of [
    'switchover region.yaml --yes',
    'update region.yaml --yes',
    'stop region.yaml --yes',
    'bootstrap region.yaml',
    'verify region.yaml --yes',
  ])
    assert.match(await bob.expectExit(2, line), /another change is under way: cfha update by alice/);
  for (const command of ['cleanup', 'switchover', 'update', 'stop', 'apply'])
    assert.match((await bob.cfha(`${command} region.yaml --plan`)).text, /warning: another change is under way/);
  // Halfway through an update, the plan would advise to start the node that is being patched.
  assert.match(await bob.expectExit(2, 'apply region.yaml --plan'), /PROCEDURE_UNFINISHED/);
  await shell(stage, 'admin', `kill -9 "$(cat ${alice.path}/pid)"`);
  await first;
  await untilPrinted(
    team,
    [primary, 'cfha status'],
    /Unfinished: +cfha update by alice .* has died[^]*To do: +continue/,
  );
  await shell(stage, standby, 'rm /run/hold');
  assert.match(await bob.expectExit(0, ...call), /\| patching[^]*changed no package[^]*; before: \d/);
  assert.doesNotMatch((await bob.cfha('status region.yaml')).text, /Unfinished|cfha update/);
  assert.match(await bob.expectExit(0, 'history region.yaml'), /switchover: .*\n.*with cfha update\n +Started by: bob/);
  await shell(stage, primary, '! grep -r hunter2 /var/lib/cfha/changes /var/log/cfha');
}

async function playHistory(team: Team): Promise<void> {
  const { stage, alice, bob } = team;
  const { primary, standby } = await findRoles(team);
  await bob.expectExit(0, 'switchover region.yaml --yes');
  await untilPrinted(
    team,
    [standby, 'cfha history --changes --last'],
    /cfha switchover\n +Started by: bob .*ssh from.*\n +Outcome: +done/,
  );
  const promotion = `Result of promote operation for [^ ]* on ${standby}`;
  await untilPrinted(team, [primary, `grep -rl '${promotion}' /var/lib/cfha/changes`], /json/);
  await alice.expectExit(0, 'stop region.yaml --yes');
  await shell(stage, standby, 'rm -r /var/lib/cfha/changes; : >/var/log/pacemaker/pacemaker.log');
  await bob.expectExit(0, 'start region.yaml --yes');
  await untilPrinted(
    team,
    [standby, 'cfha history --changes'],
    /cfha bootstrap[^]*cfha switchover[^]*cfha stop[^]*cfha start/,
  );
  const history = await bob.expectExit(0, 'history region.yaml');
  assert.match(history, /stopped by alice .* with cfha stop, and started by bob .* with cfha start/);
  assert.match(history, new RegExp(`switchover: ${primary} to ${standby}.*\n.*\n +Started by: bob.*\n.*address after`));
}

async function playFullDisk(team: Team): Promise<void> {
  const { stage, bob } = team;
  const { primary } = await findRoles(team);
  await shell(
    stage,
    primary,
    'cd /var/lib/cfha; mount -t tmpfs -o size=4k,mode=700 full changes; head -c 4096 /dev/urandom >changes/0.json',
  );
  assert.match(
    await bob.expectExit(0, 'switchover region.yaml --yes'),
    /warning: the record of changes could not be written/,
  );
  await shell(stage, primary, 'mount -o remount,size=9m /var/lib/cfha/changes; touch /var/lib/cfha/changes');
  await bob.expectExit(0, 'pause region.yaml --for 1min --why test --yes');
  await bob.expectExit(0, 'resume region.yaml --yes');
  await untilPrinted(team, [primary, 'cfha history --changes'], /cfha bootstrap[^]*cfha pause[^]*cfha resume/);
}

export const recordCases: readonly TeamCase[] = [
  {
    name: 'record: a colleague sees an update, is refused, and continues it after its death',
    level: 'full',
    play: playUpdate,
  },
  {
    name: 'record: the history names each administrator, also after a node has lost its files',
    level: 'full',
    play: playHistory,
  },
  { name: 'record: a full and damaged copy prevents no switchover, and catches up', level: 'full', play: playFullDisk },
];
