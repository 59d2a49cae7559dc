// Ansible: the role cfha, and the role ha_cluster of linux-system-roles beside it.
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { clusterCases } from './cluster-cases.ts';
import { regionCases } from './region-cases.ts';

await runSuite({
  cases: [...clusterCases, ...regionCases],
  play: async (cases, options) => {
    installPackages({ 'ansible-core': '/usr/bin/ansible-playbook' });
    return onTestbed()(cases, options);
  },
});
