// A fence agent may need a second secret, such as snmp_priv_passwd, which the region file has among the options.
import { describe, expect, it } from '@jest/globals';
import { listSecrets } from '../../../../bootstrap/context.ts';
import { createPrinter } from '../../../../bootstrap/engine/output/printer.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { printPlan } from '../../../../bootstrap/engine/output/run-result.ts';
import { moveSecretsToInput } from '../../../../bootstrap/engine/secret-parameters.ts';
import { createCommandSideEffects } from '../../../../bootstrap/engine/side-effects.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import type { BootstrapRunContext } from '../../../../bootstrap/request.ts';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { discardingLog } from '../../../../lib/host/log.ts';
import { findCibDifferences, listEditCommands } from '../../../../bootstrap/cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listDeviceAnswerFindings } from '../../../../bootstrap/preflight/findings/fencing/devices.ts';
import { emptyConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { createCibEditor } from '../../../../lib/pacemaker/pcs.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { edit } from '../pretend-pcs.ts';

const withSecret = (secret: string) =>
  aContext(aSpec({ fencing: { ...aFile.fencing, options: { ip: '10.77.0.1', snmp_priv_passwd: secret } } }));

const context = withSecret('canary new');
const editor = createCibEditor('/f', context.dialect);
const former = buildDesiredConfiguration(withSecret('canary old').spec, context.layout);
const wanted = buildDesiredConfiguration(context.spec, context.layout);
const creation = listEditCommands(findCibDifferences(former, emptyConfiguration), editor);
const differences = findCibDifferences(
  wanted,
  creation.reduce((cib, argv) => edit(cib, argv.slice(3)), emptyConfiguration),
);

/** Returns hosts on which each command succeeds and prints `stdout`. */
const createHosts = (stdout: string) =>
  ({ run: () => Promise.resolve({ code: 0, stdout, stderr: '' }) }) as unknown as Hosts;

describe('a secret option of a fence device', () => {
  it('is reported as drift without its values', () => {
    expect(differences.flatMap(({ descriptions }) => descriptions)).toEqual([
      'resource fencing: snmp_priv_passwd differs from the region file',
    ]);
  });

  it.each([true, false])('is in no printed command (json %s)', (json) => {
    let printed = '';
    const print = (text: string) => void (printed += text);
    const printer = createPrinter({ json, verbose: true, out: print, err: print });
    const commands = [...creation, ...listEditCommands(differences, editor)].map((run) => ({
      on: 'db1',
      summary: 'pcs',
      run,
    }));
    printer.plan([{ goal: { id: 'a', title: 'b' }, lacks: [], commands }], undefined);
    for (const command of commands) printer.command(command, 1, undefined);
    expect(printed).toContain('snmp_priv_passwd=(not shown)');
    expect(printed).not.toMatch(/canary| new\b| old\b/);
  });

  it('is not in the log of a command', async () => {
    const entries: unknown[] = [];
    const { act } = createCommandSideEffects({
      hosts: createHosts(''),
      printer: createPrinter({ json: false, out: () => undefined, err: () => undefined }),
      log: { ...discardingLog, write: (_, details) => void entries.push(details) },
      secrets: [],
      stopping: () => false,
      mayRestart: false,
    });
    await act({ on: 'db1', summary: 'pcs', run: ['pcs', 'snmp_priv_passwd=canary old'] });
    expect(entries).toMatchObject([{ argv: ['pcs', 'snmp_priv_passwd=(not shown)'] }]);
  });

  it('is masked in the CIB difference of --plan', async () => {
    const region = new PretendHosts(withSecret('canary old'));
    await reachGoals(listGoals(withSecret('canary old')), region.facts, region);
    let printed = '';
    const print = (text: string) => void (printed += text);
    const request = { printer: createPrinter({ json: false, verbose: true, out: print, err: print }) };
    const run = { request, context, hosts: createHosts('<nvpair name="snmp_priv_passwd" value="canary new"/>') };
    await printPlan(run as BootstrapRunContext, region.facts, listGoals(context));
    expect(printed).toContain('<nvpair name="snmp_priv_passwd" value="***"/>');
    expect(printed).not.toContain('canary');
  });

  it('is masked in the error of the fence agent, as is the password', () => {
    const answers = [
      {
        device: 'fencing',
        node: '',
        plug: '',
        code: 1,
        output: "snmpget -A fencing-secret -X 'canary new' failed",
        listed: [],
        seconds: 0,
      },
    ];
    expect(listDeviceAnswerFindings(context, 'db1', answers)).toMatchObject([
      { because: "snmpget -A *** -X '***' failed" },
    ]);
  });

  it('is listed among the secrets to mask, unlike the other options', () => {
    expect(listSecrets(context)).toContain('canary new');
    expect(listSecrets(context)).not.toContain('10.77.0.1');
  });
});

it('no command of bootstrap has a secret of the region file in an argument', () => {
  const full = aContext(
    aSpec({
      fencing: { ...aFile.fencing, options: { ip: '10.77.0.1', hexadecimal_kg: 'canary' } },
      monitoring: { allow: ['10.9.0.0/16'], events: { url: 'https://hooks.example.com/canary' } },
      postgres: {
        ...aFile.postgres,
        archive: {
          archive_command: '/usr/bin/push --key=canary %p %f',
          restore_command: '/usr/bin/fetch --key=canary %f %p',
        },
        settings: { 'app.jwt_secret': 'canary' },
      },
    }),
  );
  const { facts } = new PretendHosts(full);
  const sent = listGoals(full)
    .flatMap((goal) => goal.commands(facts))
    .map(({ run }) => moveSecretsToInput(run));
  expect(sent.flatMap(({ argv }) => argv).filter((word) => word.includes('canary'))).toEqual([]);
  expect(sent.filter(({ input }) => input?.includes('canary') === true)).toHaveLength(2);
});
