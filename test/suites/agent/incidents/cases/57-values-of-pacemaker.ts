// Pacemaker's values: every word for a boolean, and both names of an option.
import { parseRegionView } from '../../../../../lib/pacemaker/cib/region-view.ts';
import { parseCluster } from '../../../../../lib/pacemaker/cib/state.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { FunctionCase } from '../case.ts';

const cib = (name: string, value: string) => `<cib have-quorum="1"><configuration>
  <crm_config><cluster_property_set id="o"><nvpair id="p" name="${name}" value="${value}"/></cluster_property_set></crm_config>
  <nodes/><resources><primitive id="pg" class="ocf" provider="custom" type="cfpgsql"/></resources></configuration><status/></cib>`;

export const cases: readonly FunctionCase[] = [
  {
    number: 57,
    kind: 10,
    setup: 'function',
    title: 'cfha and the agent read the same in every value that Pacemaker takes',
    play: () => {
      const words = { off: ['false', 'off', 'no', 'n', '0', 'No', 'OFF'], on: ['true', 'on', 'yes', 'y', '1', 'True'] };
      for (const name of ['stonith-enabled', 'fencing-enabled'])
        for (const value of [...words.off, ...words.on]) {
          const answer = { code: 0, stdout: cib(name, value), stderr: '' };
          const read = [parseRegionView(answer, 'pg').stonith, parseCluster(answer, 'pg').fencing];
          const right = words.on.includes(value);
          expect(
            read.every((one) => one === right),
            `${name}=${value} is read as ${read.join(' and ')}`,
          );
        }
      return Promise.resolve('Both read each word, under either name, as Pacemaker does.');
    },
  },
];
