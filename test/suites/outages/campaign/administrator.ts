// The administrator's hands on a testbed: asks for the status, and types commands.
import { runWithin, unreachable } from '../../../harness/outages/fault.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';
import { filePattern, type Step } from './advice.ts';
import { isGreen, withoutFigures, type Answer } from './answer.ts';
import type { Subject } from './subject.ts';
import { pauseMs } from './world.ts';

const limitsSeconds = { status: 60, command: 240 } as const;

/** As after a login. Linux shares the processors among sessions first. */
const inOwnSession = (argv: readonly string[]): readonly string[] => ['setsid', '--wait', ...argv];

/** Asks on each node that has power, and adds the answers to `history`. Prints those that have changed. */
export async function askNodes({ stage, statusCall }: Subject, history: Answer[]): Promise<readonly Answer[]> {
  if (history.length > 0) await sleep(pauseMs);
  const all = await Promise.all(stage.nodes.map((node) => askNode(stage, node, statusCall)));
  const answers = all.filter(({ code }) => code !== unreachable);
  for (const { node, text, code, beganMs, endedMs } of answers) {
    const before = history.findLast((one) => one.node === node)?.text ?? '';
    if (withoutFigures(before) !== withoutFigures(text))
      stage.say(`${node}# ${statusCall.join(' ')} (exit code ${code}, ${endedMs - beganMs} ms)\n${text}`);
  }
  history.push(...answers);
  return answers;
}

async function askNode(stage: Stage, node: string, call: readonly string[]): Promise<Answer> {
  const beganMs = Date.now();
  const { code, stdout, stderr } = await runWithin(stage, node, {
    argv: inOwnSession(call),
    seconds: limitsSeconds.status,
  });
  return { node, beganMs, endedMs: Date.now(), code, text: (stdout + stderr).trim() };
}

/** A command may fail, because the region changes meanwhile. Throws if it is no command, or crashes. */
export async function takeStep(stage: Stage, step: Step): Promise<void> {
  const { kind, node, text } = step;
  stage.say(`OBEY ${node}# ${text}`);
  if (kind === 'power on') return stage.testbed.power('on', node, { wait: false });
  const argv =
    kind === 'sql'
      ? ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-wXc', text]
      : ['sh', '-c', await completeCommand(stage, step)];
  const { code, stdout, stderr } = await runWithin(stage, node, {
    argv: inOwnSession(argv),
    seconds: limitsSeconds.command,
  });
  stage.say(`exit code ${code}\n${stdout}${stderr}`.trim());
  expect(
    !/Unknown (argument|command)|there is no command|^Usage: pcs|internal error/m.test(stdout + stderr),
    `the advice cannot be run: ${text}\n${stderr}`,
  );
}

/** Fills in the region file, and answers the command's question with yes. */
async function completeCommand(stage: Stage, { node, text }: Step): Promise<string> {
  if (/^pcs (quorum unblock|stonith confirm)/.test(text)) return `${text} --force`;
  if (!text.startsWith('cfha ')) return text;
  const help = await stage.on('admin', [
    stage.cfha,
    ...text.split(' ').slice(1, text.startsWith('cfha sites ') ? 3 : 2),
    '--help',
  ]);
  const command = node === 'admin' ? text.replace('cfha', stage.cfha).replace(filePattern, stage.region.path) : text;
  return /^ +--yes /m.test(help.stdout) ? `${command} --yes` : command;
}

export function becomesGreen(subject: Subject, seconds: number): Promise<boolean> {
  const history: Answer[] = [];
  return becomesTrue(async () => isGreen(await askNodes(subject, history), subject.stage.nodes), { seconds });
}
