// Lets `cfha status` query regions and pairs of sites at their HTTP endpoints, without ssh and without root. The hosts
// come from --host or from a fleet file, which lists the hosts of several regions.
import { dirname } from 'node:path';
import { describeSlowness, waitAloud } from '../../../lib/command/patience.ts';
import { filePath, mapping, text, valueList, valueMap } from '../../../lib/config-file/values.ts';
import { formatProblem, parseConfigText } from '../../../lib/config-file/yaml-file.ts';
import { readSmallFile, resolveConfiguredPath } from '../../../lib/host/files/transfer.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { isAddress, formatUrlHost } from '../../../lib/host/network/address.ts';
import { sendRequest, type ClientTls } from '../../../lib/host/network/http.ts';
import { findKeyPairProblem } from '../../../lib/host/network/key-pair.ts';
import { requireCa } from '../../../lib/host/network/named-ca.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { formatLimit, limits } from '../../../lib/limits.ts';
import { formatStatus } from '../status-text.ts';
import { combineStatus, nodeStatusSchema, type NodeStatus, type FailedEndpoint } from './endpoint-status.ts';
import type { RemoteRegion, StatusQuestion } from './remote-status.ts';

type EndpointQuestion = StatusQuestion & Readonly<{ tls?: ClientTls | undefined }>;

const endpointFormatHint = 'a host such as db1, db1:8008 or https://db1:8008';

const fleetSchema = mapping({
  regions: valueMap(
    text('a name without blanks', /^\S{1,40}$/),
    valueList(text(endpointFormatHint, /^\S+$/), 'a list of all its hosts', [1, 10]),
    'a mapping from the names of regions to their hosts',
  ),
  tls: mapping({ ca: filePath, cert: filePath.optional(), key: filePath.optional() }).optional(),
});

/** Returns the regions of a fleet file. Throws `OperationalError` if the file is unreadable or invalid. */
export function readFleetFile(file: string, question: StatusQuestion = {}): readonly RemoteRegion[] {
  const parsed = parseConfigText(readFile(file), fleetSchema);
  if ('problems' in parsed)
    throw new OperationalError(parsed.problems.map((problem) => `${file}: ${formatProblem(problem)}`).join('\n'));
  const { regions, tls: files } = parsed.spec;
  if (Object.keys(regions).length === 0)
    throw new OperationalError(`${file}: regions is empty. Example: regions: { dc1: [db1, db2] }`);
  const read = (path: string | undefined) => path && readFile(resolveConfiguredPath(dirname(file), path));
  const tls = files && {
    ca: readCa(resolveConfiguredPath(dirname(file), files.ca)),
    cert: read(files.cert),
    key: read(files.key ?? files.cert),
  };
  if (tls !== undefined) requireKeyPair(file, tls);
  return Object.entries(regions).map(([name, hosts]) => createEndpointRegion(name, hosts, { ...question, tls }));
}

function requireKeyPair(file: string, { cert, key = '' }: ClientTls): void {
  const problem = cert === undefined ? undefined : findKeyPairProblem(cert, key);
  if (problem !== undefined) throw new OperationalError(`${file}: tls.cert and tls.key: ${problem}`);
}

const readCa = (path: string): string => requireCa(path, readSmallFile(path));

function readFile(path: string): string {
  const read = readSmallFile(path);
  if ('problem' in read) throw new OperationalError(`${path} ${read.problem}`);
  return read.text;
}

/**
 * Returns a region whose status is read from the HTTP endpoints of `hosts`. Throws `OperationalError` if a host is not
 * written like `db1`, `db1:8008` or `https://db1:8008`.
 */
export function createEndpointRegion(
  name: string,
  hosts: readonly string[],
  question: EndpointQuestion = {},
): RemoteRegion {
  const urls = hosts.map((host) => buildStatusUrl(host, question.tls === undefined ? 'http://' : 'https://'));
  return {
    name,
    query: async (json) => {
      const all = await Promise.all(urls.map((url) => queryEndpoint(url, question)));
      const answers = all.filter((one) => 'node' in one);
      const silent = all.filter((one) => 'problem' in one);
      if (answers.length === 0)
        return {
          code: 1,
          problem: silent.map(({ host, problem }) => `${host}: ${problem}`).join('; '),
          slow: silent.some(({ slow }) => slow === true),
        };
      const report = combineStatus(answers, silent);
      const stdout = json ? JSON.stringify(report) : formatStatus(report, question);
      return { code: report.code, node: answers.map(({ node }) => node).join(), stdout };
    },
  };
}

function buildStatusUrl(endpoint: string, defaultScheme: string): URL {
  const pattern = /^(https?:\/\/)?([\w.-]+|\[[\da-fA-F:]+\])(:\d+)?\/?$/;
  const [, scheme = defaultScheme, host, port = ':8008'] =
    pattern.exec(isAddress(endpoint) ? formatUrlHost(endpoint) : endpoint) ?? [];
  const url = host === undefined ? null : URL.parse(`${scheme}${host}${port}/status`);
  if (url === null) throw new OperationalError(`"${endpoint}" is not ${endpointFormatHint}`);
  return url;
}

/** The time limit for the answer of an endpoint. An endpoint answers within 0.7 s, even if PostgreSQL hangs. */
const answerTimeoutMs = 950;
/**
 * The time limit for connecting. The limit is below `answerTimeoutMs`, so that a powered-off host is detected sooner.
 * The limit still suffices for a distant host: the longest intercontinental round trip takes about 0.35 s.
 */
const connectMs = 500;

async function queryEndpoint(
  { href, hostname: host }: URL,
  { tls, ...patience }: EndpointQuestion,
): Promise<NodeStatus | FailedEndpoint> {
  const limit =
    patience.timeout === undefined ? { timeoutMs: answerTimeoutMs, connectMs } : { timeoutMs: patience.timeout * 1000 };
  const answer = await waitAloud(sendRequest(href, { ...limit, tls }), host, patience);
  if ('slow' in answer)
    return { host, problem: describeSlowness('it accepts connections', limit.timeoutMs), slow: true };
  const status = 'problem' in answer ? answer : parseAnswer(answer.text);
  return 'problem' in status ? { host, ...status } : status;
}

/** Makes each text one line, so that an endpoint cannot add lines of its own to the status. */
function parseAnswer(json: string): NodeStatus | { readonly problem: string } {
  let longestList = 0;
  const answer = parseJson(json, (_, value) => {
    if (Array.isArray(value)) longestList = Math.max(longestList, value.length);
    return typeof value === 'string' ? cleanLine(value, value.length) : value;
  });
  if (longestList > limits.endpointList.max)
    return { problem: `a list in the response has more than ${formatLimit(limits.endpointList)}` };
  return nodeStatusSchema.safeParse(answer).data ?? { problem: 'the response is not a cfha status report' };
}
