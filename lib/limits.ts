// Declares each limit of the size, count, nesting or rate of an input. docs/reference/limits.md is generated from this
// list, in its order.
import { formatSize, kilobyte, megabyte } from './units/size.ts';

export type Limit = Readonly<{
  /** The input, as docs/reference/limits.md names it. */
  of: string;
  max: number;
  /** What `max` counts, in the plural. */
  unit: string;
  /** What happens to input beyond the limit, unless it is refused with a message that names the limit. */
  beyond?: string;
}>;

export const limits = {
  // Files that an administrator writes
  configFile: { of: 'a configuration, password or certificate file of cfha', max: megabyte, unit: 'bytes' },
  yamlLines: { of: 'a YAML file', max: 50_000, unit: 'lines' },
  yamlTokens: { of: 'a YAML file, also with its aliases written out', max: 50_000, unit: 'keys, values and signs' },
  yamlDepth: { of: 'the nesting of a YAML file', max: 32, unit: 'levels' },
  yamlKey: { of: 'a key in a YAML file', max: 255, unit: 'characters' },
  yamlMapping: { of: 'a mapping in a YAML file', max: 5000, unit: 'keys' },
  yamlList: { of: 'a list in a YAML file, unless its key has a lower limit', max: 10_000, unit: 'entries' },
  fileProblems: { of: 'the report on a YAML file', max: 100, unit: 'problems', beyond: 'the others are not shown' },
  password: { of: 'a password', max: 500, unit: 'characters' },

  // The command line
  pause: { of: 'the length of a pause', max: 7, unit: 'days' },
  pauseReason: { of: 'the reason of a pause', max: 200, unit: 'characters' },
  scheduleAhead: { of: 'the time until a scheduled switchover', max: 30, unit: 'days' },
  restorePointName: { of: 'the name of a restore point', max: 63, unit: 'bytes' },
  reportArchive: { of: 'an archive of `cfha report`', max: 256 * megabyte, unit: 'bytes' },
  reportOutput: { of: 'the saved output of commands in that archive', max: 16 * megabyte, unit: 'bytes' },
  reportUnpacking: { of: 'the time to unpack that archive', max: 60, unit: 'seconds' },
  witnessFile: {
    of: 'the input of `cfha sites witness install`',
    max: 4 * kilobyte,
    unit: 'bytes',
    beyond: 'refused as no file of a witness',
  },
  cibFile: { of: 'the file of `cfha verify --cib`', max: 16 * megabyte, unit: 'bytes' },
  xmlParts: { of: 'a CIB', max: 250_000, unit: 'elements and attributes' },
  feedPage: { of: 'the page of `cfha feed status --html`', max: 16 * megabyte, unit: 'bytes' },
  // One week for two regions, at one sample per minute.
  feedSamples: { of: 'the chart on that page', max: 20_160, unit: 'samples', beyond: 'the oldest are dropped' },

  // Files on a node
  agentSettingsFile: { of: 'a configuration file of PostgreSQL, for the agent', max: megabyte, unit: 'bytes' },
  nodeTextFile: { of: 'a text file that cfha edits or restores on a node', max: 16 * megabyte, unit: 'bytes' },
  accessFile: { of: 'pg_hba.conf, for `cfha bootstrap`', max: 256 * kilobyte, unit: 'bytes' },
  includeDepth: { of: 'the nesting of PostgreSQL’s `include`', max: 10, unit: 'levels' },
  includedFiles: { of: 'PostgreSQL’s configuration', max: 1000, unit: 'files' },
  credentialFile: {
    of: 'a passfile or certificate of the service user',
    max: megabyte,
    unit: 'bytes',
    beyond: 'counts as unreadable',
  },
  keptNodeFile: {
    of: 'a node’s own file in the data directory',
    max: megabyte,
    unit: 'bytes',
    beyond: 'a rejoin does not keep it',
  },
  archiveTextFile: { of: 'a timeline history or a record of cfha in the WAL archive', max: megabyte, unit: 'bytes' },
  walSegment: {
    of: 'a WAL segment of pgBackRest or Barman after it is unpacked',
    max: 1024 * megabyte,
    unit: 'bytes',
  },
  // Compression can make the largest segment a little larger.
  toolFile: {
    of: 'a stored file of pgBackRest or Barman, also after bzip2 is unpacked',
    max: 1536 * megabyte,
    unit: 'bytes',
  },
  toolManifest: {
    of: 'the manifest of a backup of pgBackRest or Barman, or pgBackRest’s list of WAL',
    max: 500 * megabyte,
    unit: 'bytes',
  },
  manifestLine: { of: 'a line of that manifest or list', max: 4 * megabyte, unit: 'bytes' },
  damagedFiles: {
    of: 'the damaged files in that manifest',
    max: 10_000,
    unit: 'files',
    beyond: 'the others are not named',
  },
  fenceSecret: {
    of: 'a fence device’s password or cibsecret file',
    max: megabyte,
    unit: 'bytes',
    beyond: 'counts as unreadable',
  },
  statusRecord: { of: 'the recorded status for the health endpoint', max: 256 * kilobyte, unit: 'bytes' },
  savedHistory: { of: 'the saved log of `cfha history`', max: 20_000, unit: 'lines', beyond: 'the oldest are dropped' },
  waitingEvents: { of: 'the queue of undelivered events', max: 1000, unit: 'events', beyond: 'the oldest are dropped' },

  // Requests to cfha
  serveConnections: {
    of: '`cfha serve`, in total',
    max: 512,
    unit: 'connections',
    beyond: 'the oldest idle one of the busiest address is closed',
  },
  serveAddressConnections: {
    of: '`cfha serve`, from one address',
    max: 32,
    unit: 'connections',
    beyond: 'the oldest idle one is closed',
  },
  servePipeline: {
    of: 'a connection to `cfha serve`',
    max: 32,
    unit: 'unanswered requests',
    beyond: 'status 429, and the connection is closed',
  },
  requestHeaders: { of: 'the headers of a request', max: 4 * kilobyte, unit: 'bytes', beyond: 'status 431' },
  requestBody: { of: 'the body of a request', max: 4 * kilobyte, unit: 'bytes', beyond: 'the connection is closed' },
  headersTime: { of: 'the time to send the headers', max: 2, unit: 'seconds', beyond: 'status 408' },
  requestTime: {
    of: 'the time to send the whole request',
    max: 3,
    unit: 'seconds',
    beyond: 'the connection is closed',
  },
  answerTime: { of: 'the time to read an answer', max: 5, unit: 'seconds', beyond: 'the connection is closed' },
  idleTime: { of: 'the time between two requests', max: 30, unit: 'seconds', beyond: 'the connection is closed' },
  voterConnections: {
    of: 'the voter of a site or witness, in total',
    max: 256,
    unit: 'connections',
    beyond: 'the oldest idle one is closed',
  },
  voterSiteConnections: {
    of: 'a voter, from the address of a site',
    max: 32,
    unit: 'connections',
    beyond: 'the oldest idle one is closed',
  },
  voterOtherConnections: {
    of: 'a voter, from another address',
    max: 4,
    unit: 'connections',
    beyond: 'the oldest idle one is closed',
  },
  voterLine: {
    of: 'the only request of a connection to a voter, and its answer',
    max: 2000,
    unit: 'characters',
    beyond: 'the connection is closed',
  },
  voterTime: { of: 'a connection to a voter', max: 3, unit: 'seconds', beyond: 'the connection is closed' },

  // Answers of other hosts and programs
  httpAnswer: { of: 'an answer of a health endpoint or a webhook', max: megabyte, unit: 'bytes' },
  endpointList: { of: 'a list in the answer of a health endpoint', max: 1000, unit: 'entries' },
  siteStatus: { of: 'the status of the other site', max: 256 * kilobyte, unit: 'bytes', beyond: 'counts as no answer' },
  sourceAnswer: {
    of: 'an answer of `postgres.source` in the preflight',
    max: megabyte,
    unit: 'bytes',
    beyond: 'counts as no answer',
  },
  queryResult: { of: 'the result of a query', max: 16 * megabyte, unit: 'bytes' },
  healthResult: { of: 'the result of a query of `cfha serve`', max: 256 * kilobyte, unit: 'bytes' },
  feedRows: { of: 'the rows that `cfha feed verify` reads at once', max: 100 * megabyte, unit: 'bytes' },
  restoredDefinitions: {
    of: 'a table’s definitions for `cfha backup restore-table`',
    max: 400 * megabyte,
    unit: 'bytes',
  },
  drillResult: { of: 'the result of a query in a drill', max: 32 * megabyte, unit: 'bytes' },
  programOutput: { of: 'the output of a program', max: 64 * megabyte, unit: 'bytes', beyond: 'the program is ended' },
} as const satisfies Readonly<Record<string, Limit>>;

/** Returns a limit for a message, such as `1 MB` or `200 roles`. */
export function formatLimit({ max, unit }: Limit): string {
  return unit === 'bytes' ? formatSize(max) : `${max} ${unit}`;
}
