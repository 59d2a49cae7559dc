// A region of two nodes as plain data, which answers the commands of a procedure. `events` lists what an administrator
// would notice.
import { procedureFile } from '../../../../lib/node/procedure/record.ts';
import { writeRecordCall } from '../../../../lib/node/procedure/record-file.ts';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { planProcedure, type ProcedureRequest } from '../../../../operate/update/plan.ts';
import { runRemainingSteps, type ProcedurePlan } from '../../../../operate/update/procedure.ts';
import { aFile, aSpec } from '../../bootstrap/pretend-hosts.ts';

const [data, nodes] = ['/pg/main', ['db1', 'db2']] as const;
const formatPairs = (values: Record<string, string>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

/** The answers of the node calls that read or move data, by name. */
export const dataAnswers = new Map<string, unknown>([
  ['layout', { data, wal: { kind: 'inside', path: `${data}/pg_wal` }, tablespaces: [], mounts: [], configFiles: [] }],
  ['upgrade-node', { feeds: [], origins: 10 }],
  ['measure-data', []],
  ['run-in-subscriber', ''],
  ['has-directory', true],
  ['archive-usable', true],
  ['paths-exist', [false]],
  ['node-files', undefined],
  ...['write-record', 'use-backup-settings', 'discard-failed-restore'].map((name) => [name, undefined] as const),
  ...['swap-region-data', 'upgrade-files', 'settle-upgrade', 'require-room'].map((name) => [name, undefined] as const),
]);

export const parseWrittenRecord = (input: string): string =>
  writeRecordCall.request.parse((JSON.parse(input) as { request: unknown }).request).text;

type Command = Readonly<{ node: string; argv: readonly string[]; text: string }>;

export class PretendRegion {
  primary = 'db1';
  timeline = 1;
  isDisabled = false;
  meta: Record<string, string> = {};
  constraints = '';
  prepared = '';
  staleFiles = '';
  isReplayPaused = false;
  hasAllWal = true;
  /** The nodes in standby mode. */
  readonly out = new Set<string>();
  /** The timeline of DATA.cfha-next, by node. */
  readonly copies = new Map<string, number>();
  record = '';
  readonly events: string[] = [];
  /** Runs at each event. Returns an error message to fail the command. */
  onEvent: (event: string) => string | undefined = () => undefined;
  editCib = (cib: string): string => cib;

  readonly spec;
  readonly report = (): void => undefined;
  readonly hosts: Hosts = {
    names: nodes,
    run: (node, { argv, input = '' }) => {
      try {
        const stdout = this.answerDataCall(node, argv, input) ?? this.answer({ node, argv, text: argv.join(' ') });
        return Promise.resolve({ code: 0, stdout, stderr: '' });
      } catch (error) {
        return Promise.resolve({ code: 1, stdout: '', stderr: String(error) });
      }
    },
  };

  constructor(version = 15) {
    this.spec = aSpec({ postgres: { ...aFile.postgres, version, data } });
  }

  promote(node: string): void {
    this.primary = node;
    this.timeline++;
  }

  /** Plans with the command that fits the version of the region file. */
  plan(request: ProcedureRequest = {}): Promise<ProcedurePlan> {
    return planProcedure(this, { isMajor: (this.spec.postgres.version ?? 15) > 15, ...request });
  }

  /** Runs the command until its end, or until the step `last` has finished. */
  async run(request: ProcedureRequest, last?: string): Promise<void> {
    const plan = await this.plan(request);
    const steps =
      last === undefined ? plan.steps : plan.steps.slice(0, plan.steps.findIndex(({ id }) => id === last) + 1);
    const killed = new Error('killed');
    const kill = { id: 'accept', says: '', run: () => Promise.reject(killed) } as const;
    await runRemainingSteps(this, { ...plan, steps: last === undefined ? steps : [...steps, kill] }).catch(
      (error: unknown) => {
        if (error !== killed) throw error;
      },
    );
  }

  private notice(event: string, effect: () => unknown = () => undefined): string {
    this.events.push(event);
    const failure = this.onEvent(event);
    if (typeof failure === 'string') throw new Error(failure);
    effect();
    return '';
  }

  private answer(command: Command): string {
    return this.accessRecord(command) ?? this.changeCluster(command) ?? this.changeData(command) ?? this.read(command);
  }

  private accessRecord({ argv }: Command): string | undefined {
    if (argv.at(-1) !== procedureFile) return undefined;
    return argv[0] === 'rm' ? (this.record = '') : this.record;
  }

  private changeCluster({ node, text }: Command): string | undefined {
    if (text.includes('--set-parameter=target-role')) return this.notice('stop', () => (this.isDisabled = true));
    if (text.includes('--delete-parameter=target-role')) return this.notice('start', () => this.start());
    if (text.startsWith('cfha standby')) return this.notice(`standby ${node}`, () => this.out.add(node));
    if (text.startsWith('cfha unstandby')) return this.notice(`unstandby ${node}`, () => this.out.delete(node));
    if (text.includes('install-packages')) return this.notice(`command ${node}`);
    return text.startsWith('cfha switchover') ? this.switchOver(text) : undefined;
  }

  private switchOver(text: string): string {
    if (this.constraints !== '') throw new Error('location constraints would interfere');
    const to = /--to=(\S+)/.exec(text)?.[1] ?? '';
    return text.includes('--plan') ? '' : this.notice(`switchover ${to}`, () => this.promote(to));
  }

  private start(): void {
    if (this.isDisabled) this.promote(this.primary);
    this.isDisabled = false;
  }

  private changeData({ node, text }: Command): string | undefined {
    if (text.includes('/pg_basebackup')) return this.notice(`dry run ${node}`);
    if (text.includes('--into=')) return this.notice(`restore ${node}`, () => this.copies.set(node, this.timeline + 1));
    return undefined;
  }

  private answerDataCall(node: string, [, word, name = '']: readonly string[], input: string): string | undefined {
    if (word !== 'node-call' || !dataAnswers.has(name)) return undefined;
    if (input.includes('"depth":"catalog"')) this.notice(`upgrade ${node}`);
    if (input.includes('"step":"removeNext"')) this.copies.delete(node);
    if (input.includes('"step":"check"') && this.copies.has(node)) throw new Error('the copy exists');
    return JSON.stringify({ answer: this.accessFiles(node, name, input) });
  }

  private accessFiles(node: string, name: string, input: string): unknown {
    if (name === 'write-record') this.record = parseWrittenRecord(input);
    return name === 'paths-exist'
      ? [input.includes(`${data}.cfha-next`) && this.copies.has(node)]
      : dataAnswers.get(name);
  }

  private read({ node, argv, text }: Command): string {
    const answers = [
      ['cibadmin', this.editCib(this.formatCib())],
      ['sh -s', `server 17 17.5 /bin17\nend\n`],
      [`head -c 3 ${data}/PG_VERSION`, '15'],
      ['restore --', JSON.stringify({ backup: 'B', bytes: 1, tablespaces: [] })],
      [`/pg_controldata`, this.formatControlData(node, text)],
      ['from pg_prepared_xacts', this.prepared],
      ['/pg_twophase', `${this.staleFiles}${this.prepared}`],
      ['pg_is_wal_replay_paused', this.isReplayPaused ? 't' : 'f'],
      ["- '0/0'", '100'],
    ] as const;
    if (argv.includes('status') && this.out.has(node)) throw new Error('no server running');
    return answers.find(([part]) => text.includes(part))?.[1] ?? '';
  }

  private formatControlData(node: string, text: string): string {
    return `Database system identifier: 7
Database cluster state: shut down
Latest checkpoint location: 0/${node === this.primary || this.hasAllWal ? 200 : 100}
Latest checkpoint's TimeLineID: ${text.includes('.cfha-next') ? (this.copies.get(node) ?? 0) : this.timeline}
Minimum recovery ending location: 0/0
Min recovery ending loc's timeline: 0
wal_log_hints setting: on
Bytes per WAL segment: 16777216
WAL block size: 8192`;
  }

  private formatNode(node: string): string {
    const own = {
      'postgresql-data-status': 'LATEST',
      'postgresql-status': 'PRI',
      'postgresql-timeline': `0000000${this.timeline}-7`,
    };
    const values = node === this.primary ? own : { 'postgresql-data-status': 'STREAMING|ASYNC' };
    const pairs = formatPairs({ ...values, standby: String(this.out.has(node)) });
    return `<node id="${node}" uname="${node}"><instance_attributes>${pairs}</instance_attributes></node>`;
  }

  private formatState(node: string): string {
    const running = node === this.primary ? 'promote' : 'start';
    const operation = this.isDisabled || this.out.has(node) ? 'stop' : running;
    return `<node_state id="${node}" uname="${node}" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="postgresql"><lrm_rsc_op id="postgresql_last_0" operation="${operation}" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>
</lrm_resources></lrm></node_state>`;
  }

  private formatCib(): string {
    const parameters = formatPairs({ pgdata: data, pgctl: '/bin15/pg_ctl', rejoin: 'rewind', node_list: 'db1 db2' });
    const meta = formatPairs({
      promotable: 'true',
      ...this.meta,
      ...(this.isDisabled && { 'target-role': 'Stopped' }),
    });
    return `<cib have-quorum="1"><configuration><crm_config/><nodes>${nodes.map((node) => this.formatNode(node)).join('')}</nodes>
<resources><clone id="postgresql-clone"><primitive id="postgresql" class="ocf" provider="custom" type="cfpgsql">
<instance_attributes>${parameters}</instance_attributes></primitive><meta_attributes>${meta}</meta_attributes></clone></resources>
<constraints>${this.constraints}</constraints></configuration><status>${nodes.map((node) => this.formatState(node)).join('')}</status></cib>`;
  }
}
