// What the nodes report about a test that has failed.
import type { Stage } from './stage.ts';

const pacemakerLog = '/var/log/pacemaker/pacemaker.log';
/** The scheduler repeats its warnings in each transition. A tab separates the message from the time. */
const dropRepeats = `awk -F '\\t' '!seen[$2]++'`;

const evidence = [
  ['crm_mon', '-Afr', '-1'],
  // Failures have a query of their own: the lines of the recovery would push them out of the last 25.
  [
    'sh',
    '-c',
    `grep -hE "error:|warning:|ERROR:|WARNING:|Actions:|Quorum lost" ${pacemakerLog} | ${dropRepeats} | tail -40`,
  ],
  ['sh', '-c', `grep -hE " cfpgsql|postgresql_" ${pacemakerLog} | grep -v cib_perform_op | tail -25`],
  ['sh', '-c', 'tail -n 15 /var/lib/postgresql/*/main/log/* /var/log/postgresql/* 2>/dev/null'],
] as const;

/** Prints what an administrator looks at first. */
export async function showEvidence(stage: Stage, more: readonly (readonly string[])[] = []): Promise<void> {
  for (const node of stage.nodes.filter((name) => stage.testbed.isOn(name))) {
    for (const argv of [...more, ...evidence]) {
      const { stdout, stderr } = await stage
        .on(node, argv, { timeoutMs: 15_000 })
        .catch((error: unknown) => ({ stdout: '', stderr: String(error) }));
      const text = (stdout || stderr).trim();
      if (text !== '') stage.say(`${node}# ${argv.join(' ')}\n${text}`);
    }
  }
}
