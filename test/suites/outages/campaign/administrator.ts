// The administrator's hands on a testbed: asks for the status, types commands, and pulls the primary's plug.
import { runWithin, unreachable } from '../../../harness/outages/fault.ts';
import { primaryOf, readCrmMon } from '../../../harness/region/seen.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { expect } from '../../../harness/waiting.ts';
import type { Step } from './advice.ts';
import { withoutFigures, type Answer } from './answer.ts';
import { pauseMs } from './world.ts';

const limitsSeconds = { status: 60, command: 240 } as const;

/** Asks on each node that has power, and adds the answers to `history`. Prints those that have changed. */
export async function askNodes(stage: Stage, history: Answer[]): Promise<readonly Answer[]> {
  if (history.length > 0) await sleep(pauseMs);
  const all = await Promise.all(stage.nodes.map((node) => askNode(stage, node)));
  const answers = all.filter(({ code }) => code !== unreachable);
  for (const { node, text, code, beganMs, endedMs } of answers) {
    const before = history.findLast((one) => one.node === node)?.text ?? '';
    if (withoutFigures(before) !== withoutFigures(text))
      stage.say(`${node}# cfha status (exit code ${code}, ${endedMs - beganMs} ms)\n${text}`);
  }
  history.push(...answers);
  return answers;
}

async function askNode(stage: Stage, node: string): Promise<Answer> {
  const beganMs = Date.now();
  const { code, stdout, stderr } = await runWithin(stage, node, {
    argv: ['cfha', 'status'],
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
  const { code, stdout, stderr } = await runWithin(stage, node, { argv, seconds: limitsSeconds.command });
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
  const help = await stage.on('admin', [stage.cfha, ...text.split(' ').slice(1, 2), '--help']);
  const command = node === 'admin' ? text.replace('cfha', stage.cfha).replace('REGION.yaml', stage.region.path) : text;
  return /^ +--yes /m.test(help.stdout) ? `${command} --yes` : command;
}

export async function findPrimary(stage: Stage): Promise<string> {
  for (const node of stage.nodes) {
    const { stdout } = await runWithin(stage, node, { argv: ['crm_mon', '-Afr', '-1'], seconds: limitsSeconds.status });
    const primary = primaryOf(readCrmMon(stdout));
    if (primary !== undefined) return primary;
  }
  throw new Error('the status says "yes", but Pacemaker has no primary');
}

/** The cable is cut as well. Fencing switches the machine on again, and its return would hide a failover that does not work. */
export async function withoutPrimary(stage: Stage, work: () => Promise<void>): Promise<void> {
  const { testbed, say } = stage;
  const primary = await findPrimary(stage);
  await testbed.power('off', primary);
  await testbed.net('cut', primary);
  say(`TEST of the failover: ${primary} is lost`);
  await work();
  await testbed.net('heal', primary);
  say(`TEST passed: ${primary} has its cable again`);
}
