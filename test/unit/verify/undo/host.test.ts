import { spawnSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { hostLossDrill } from '../../../../verify/region/drills/host.ts';
import { needing } from '../../skipping.ts';
import { aBaseline } from '../pretend-nodes.ts';
import { playScript } from '../step-script.ts';

const runInOwnNetwork = (script: string) => spawnSync('unshare', ['-n', 'sh', '-ec', script], { encoding: 'utf8' });

needing('nft and a network namespace', runInOwnNetwork('nft list ruleset').status === 0).describe(
  'the drill host',
  () => {
    it('has rules that nft accepts', async () => {
      const scripts: string[] = [];
      const keepRules = (line: string): string => (line.startsWith('getent ') ? line : (scripts.push(line), 'true'));
      for (const step of hostLossDrill.steps(aBaseline()))
        if (step.do === 'run') await playScript(step.script, keepRules);
      const { stdout, stderr } = runInOwnNetwork([...scripts, 'nft list ruleset'].join('\n'));
      expect(stderr).toBe('');
      expect(stdout).toMatch(/daddr \S+ drop[^]*dport 5403 drop/);
    });
  },
);
