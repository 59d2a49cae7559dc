import { expect, it, jest } from '@jest/globals';

const spawn = await import('../../../../lib/host/processes/spawn.ts');
jest.unstable_mockModule('../../../../lib/host/processes/spawn.ts', () => ({
  ...spawn,
  createSpawnExec: () => () => Promise.resolve({ code: 102, stdout: '', stderr: '' }),
}));
const { migrateCommand } = await import('../../../../operate/migrate/command.ts');

it('the last event of a failed migration has the exit code and the cause', async () => {
  const events: unknown[] = [];
  const code = await migrateCommand(
    { resource: 'pg', back: false, configuration: undefined, plan: false, yes: true, json: true },
    {
      out: (line) => void events.push(JSON.parse(line)),
      err: () => undefined,
      ask: undefined,
      stopping: () => false,
      runUninterrupted: (_, work) => work(),
    },
  );
  expect(code).toBe(1);
  expect(events.at(-1)).toEqual({ event: 'end', code, says: [expect.stringContaining('does not answer')] });
});
