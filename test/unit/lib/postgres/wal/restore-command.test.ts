import { spawnSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { inputScriptArgv, quoted } from '../../../../../lib/host/processes/shell.ts';
import { archiveScripts } from '../../../../../lib/postgres/wal/unarchived.ts';
import { expandRestoreCommand } from '../../../../../lib/postgres/wal/restore-command.ts';

it('replaces each placeholder once, from left to right', () =>
  expect(expandRestoreCommand('date +%%f %%%f; cp /a/%f %p %r', '$wal', '%f')).toBe(
    'date +%f %$wal; cp /a/$wal %f $wal',
  ));

it.each(['sh', 'bash'])('with %s, the archiving script passes its commands in no argument', (shell) => {
  const archive = (command: string) =>
    spawnSync(shell, inputScriptArgv.slice(1), {
      input: `postgres() { echo ${quoted(command)}; }; set -eu -- postgres / '' '' pg_wal/1\n${archiveScripts.file}`,
      encoding: 'utf8',
    });
  const { status, stdout } = archive('KEY=canary cat /proc/$$/cmdline /proc/$PPID/cmdline && echo %p');
  expect([status, stdout.endsWith('pg_wal/1\n'), stdout.includes('canary')]).toEqual([0, true, false]);
  expect(archive('false').status).toBe(1);
  expect(spawnSync(shell, inputScriptArgv.slice(1)).status).not.toBe(0);
});
