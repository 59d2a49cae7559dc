// A recording has what the programs of `readNodeRecords` have printed on a node, each after a line `@NAME`.
import type { NodeOutputs } from '../../../../status/history/node-records.ts';

export function splitRecording(text: string): NodeOutputs {
  const [, time = '', zone = ''] = /^@clock (\S+ \S+) (\S+)/.exec(text) ?? [];
  const read = (name: string): string => new RegExp(`^@${name}\\n([^]*?)^@`, 'm').exec(text)?.[1] ?? '';
  const logs = { log: read('log'), journal: read('journal'), saved: read('saved') };
  return {
    time,
    zoneFile: `/usr/share/zoneinfo/${zone}`,
    cib: read('cib').slice(0, -1),
    fencing: read('fencing'),
    ...logs,
  };
}

/** Returns what a node with this recording prints for a command. */
export function answerFromRecording(text: string, argv: readonly string[]): string {
  const { time, zoneFile, cib, fencing, log, journal, saved } = splitRecording(text);
  const answers = [
    [/^id /, '0\n'],
    [/^date .*%z/, time],
    [/^date /, `${Date.now() / 1000}\n`],
    [/^readlink /, zoneFile],
    [/^find /, '1 /var/log/pacemaker/pacemaker.log\n'],
    [/cib\.xml/, cib],
    [/stonith_admin/, fencing],
    [/journalctl/, journal],
    [/pacemaker\.log/, log],
    [/history\.json/, saved],
  ] as const;
  return answers.find(([pattern]) => pattern.test(argv.join(' ')))?.[1] ?? '';
}
