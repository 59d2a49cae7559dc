// cfha export
import { declareCommand } from '../declaration.ts';
import { regionFilePositional } from '../options/shared.ts';

export const exportDeclaration = declareCommand({
  word: 'export',
  summary: 'Print the cluster of a region as variables of the Ansible role ha_cluster',
  group: 'build',
  target: 'region',
  effect: 'reads',
  positionals: { file: regionFilePositional },
  options: {
    'ha-cluster': {
      type: 'boolean',
      demandOption: true,
      describe: 'Format: variables of the role ha_cluster (linux-system-roles)',
    },
  },
  examples: [['cfha export --ha-cluster region.yaml >group_vars/region/cluster.yml', 'for a playbook with this role']],
  exitCodes: { 0: 'printed', 1: 'a node does not answer, or has no PostgreSQL', 2: 'invalid region file' },
  run: async ({ file }, { output }) => {
    const { exportCommand } = await import('../../bootstrap/export/command.ts');
    return exportCommand({ file }, output);
  },
});
