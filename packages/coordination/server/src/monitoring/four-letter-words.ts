import { formatZxid } from '@reeve/base';
import { isExpiring } from '@reeve/base/certificates';
import { isDisputed } from '@reeve/replica';
import { NO_SESSION, type SessionId } from '@reeve/wire';
import type { CoordinatorConfig } from '../config/config.ts';
import { STATISTICS_ONLY, STATISTICS_WORDS } from '../security/access-policy.ts';
import { monitorLines } from './monitor-value.ts';
import type { ConnectionReport, CoordinatorReport, EnsembleReport, SizeReport } from './report.ts';

/** The response to each word. */
const ANSWERS = {
  cmpr: comparison,
  conf: configuration,
  cons: (report) => `${report.connections().map(formatFull).join('\n')}\n\n`,
  crst: (report) => {
    report.resetConnections();
    return 'Connection stats reset.\n';
  },
  dirs: directories,
  dump,
  envi: (report) => lines(['Environment:', ...toSettings(report.environment())]),
  gtmk: (report) => String(report.traceMask),
  // ZooKeeper lists its own kind of digest here. Reeve's are in `cmpr`.
  hash: () => '',
  isro: readOnly,
  mntr: monitor,
  ruok: () => 'imok',
  srst: (report) => {
    report.resetServer();
    return 'Server stats reset.\n';
  },
  srvr: (report) => server(report, []),
  stat: (report) => server(report, ['Clients:', ...report.connections().map(formatBrief), '']),
  stmk: setTraceMask,
  wchc: (report) => grouped([...report.watchesBySession()].map(([id, paths]) => [hexId(id), paths])),
  wchp: (report) => grouped([...report.watchesByPath()].map(([path, sessions]) => [path, sessions.map(hexId)])),
  wchs: watchSummary,
} satisfies Record<string, Answer>;

type Answer = (report: CoordinatorReport, argument: Buffer) => string | Promise<string>;

/** A supported four-letter word. It arrives instead of the first frame, and its response is plain text. */
type FourLetterWord = keyof typeof ANSWERS;

/** A four-letter word and its argument. */
export interface WordRequest {
  readonly word: FourLetterWord;
  /** The bytes after the word: the mask of `stmk`. */
  readonly argument: Buffer;
}

/** As in ZooKeeper, these words work without a quorum. */
const AVAILABLE_WITHOUT_QUORUM: ReadonlySet<FourLetterWord> = new Set(['envi', 'gtmk', 'isro', 'ruok', 'stmk']);
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const WORD_BYTES = 4;
const MASK_BYTES = 8;

/**
 * Parses the first bytes of a connection. Returns `none` if they are not a four-letter word, or `more` if more bytes
 * are needed.
 */
export function fourLetterWord(bytes: Buffer): WordRequest | 'more' | 'none' {
  if (bytes.length < WORD_BYTES) return 'more';
  const word = bytes.toString('latin1', 0, WORD_BYTES) as FourLetterWord;
  if (!Object.hasOwn(ANSWERS, word)) return 'none';
  const argument = bytes.subarray(WORD_BYTES);
  return word === 'stmk' && argument.length < MASK_BYTES ? 'more' : { word, argument };
}

/**
 * Whether a word is enabled. As in ZooKeeper's `FourLetterCommands.isEnabled`, two bypass the whitelist: `srvr`, which
 * status scripts use, and in read-only mode `isro`, which clients use to find a writable server. So does Reeve's own
 * `cmpr`, so that the replicas can be compared without a change to the configuration.
 */
function isAllowed(word: FourLetterWord, { fourLetterWords, ensemble }: AnswerRules): boolean {
  if (word === 'srvr' || word === 'cmpr' || fourLetterWords === 'all' || fourLetterWords.has(word)) return true;
  return word === 'isro' && ensemble?.readOnlyMode === 'enabled';
}

type AnswerRules = Pick<CoordinatorConfig, 'fourLetterWords' | 'ensemble' | 'allowAnonymous'>;

/** Returns the response to a word. The texts match ZooKeeper's, because tools parse them. */
export async function answer(
  { word, argument }: WordRequest,
  report: CoordinatorReport,
  rules: AnswerRules,
): Promise<string> {
  if (!isAllowed(word, rules)) return `${word} is not executed because it is not in the whitelist.\n`;
  if (!rules.allowAnonymous && !STATISTICS_WORDS.has(word)) return `${word} is not executed: ${STATISTICS_ONLY}.\n`;
  const { obstacle } = report;
  const blocked = word === 'srvr' && obstacle !== undefined ? `Blocked: ${obstacle.code}: ${obstacle.message}\n` : '';
  if (!report.isServing && !AVAILABLE_WITHOUT_QUORUM.has(word)) {
    return NOT_SERVING + formatShortages(report) + blocked + (word === 'srvr' ? formatSynchronization(report) : '');
  }
  return (await ANSWERS[word](report, argument)) + blocked;
}

/** ZooKeeper responds with `null` while it is not serving. */
function readOnly(report: CoordinatorReport): string {
  if (!report.isServing) return 'null';
  return report.isReadOnly ? 'ro' : 'rw';
}

function setTraceMask(report: CoordinatorReport, argument: Buffer): string {
  report.traceMask = Number(argument.readBigInt64BE(0));
  return String(report.traceMask);
}

/** Formats a session id as ZooKeeper does, without leading zeros. */
function hexId(id: SessionId): string {
  return `0x${id.replace(/^0+(?=.)/, '')}`;
}

function formatBrief(connection: ConnectionReport): string {
  return `${formatPrefix(connection)})`;
}

function formatPrefix({ address, port, interest, waiting, received, sent }: ConnectionReport): string {
  return ` /${address}:${port}[${interest}](queued=${waiting},recved=${received},sent=${sent}`;
}

function formatFull(connection: ConnectionReport): string {
  if (connection.session === NO_SESSION) return formatBrief(connection);
  const { latencyMs, lastXid } = connection;
  const parts = [
    formatPrefix(connection),
    `sid=${hexId(connection.session)}`,
    `lop=${connection.lastOperation}`,
    `est=${connection.sinceMs}`,
    `to=${connection.sessionTimeoutMs}`,
    `lcxid=0x${(lastXid >>> 0).toString(16)}`,
    `lzxid=0x${connection.lastZxid.toString(16)}`,
    `lresp=${connection.lastReplyMs}`,
    `llat=${Math.round(latencyMs.last)}`,
    `minlat=${Math.round(latencyMs.min)}`,
    `avglat=${Math.round(latencyMs.average)}`,
    `maxlat=${Math.round(latencyMs.max)}`,
  ];
  return `${parts.join(',')})`;
}

/** Formats a double as Java does, because parsers may expect the decimal point. */
function decimal(value: number): string {
  const rounded = Number(value.toFixed(4));
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded);
}

function server(report: CoordinatorReport, clients: readonly string[]): string {
  const { version, latencyMs, received, sent, connections, outstanding, zxid, mode, znodes, proposalBytes } =
    report.server();
  return (
    lines([
      `Zookeeper version: ${version}`,
      ...clients,
      `Latency min/avg/max: ${Math.round(latencyMs.min)}/${decimal(latencyMs.average)}/${Math.round(latencyMs.max)}`,
      `Received: ${received}`,
      `Sent: ${sent}`,
      `Connections: ${connections}`,
      `Outstanding: ${outstanding}`,
      `Zxid: 0x${zxid.toString(16)}`,
      `Mode: ${mode}`,
      `Node count: ${znodes}`,
      ...(proposalBytes === undefined ? [] : [proposalSizes(proposalBytes)]),
      // Announces `cmpr`, which Apache ZooKeeper takes for the length of a frame, and logs as an error.
      ...(mode === 'leader' ? [`Comparisons: ${report.comparison.rounds}`] : []),
    ]) +
    formatMembers(report) +
    formatCertificates(report) +
    formatShortages(report) +
    formatDispute(report)
  );
}

/** A Reeve extension. It is part of `srvr`, which is always allowed and needs no session. */
function formatShortages(report: CoordinatorReport): string {
  return report
    .shortages()
    .map(({ resource, level, detail }) => `Pressure: ${resource} ${level}: ${detail}\n`)
    .join('');
}

/** Lets a status check tell a member that is down from one that has been removed. */
function formatMembers(report: CoordinatorReport): string {
  const { serverId, ensemble } = report.configuration();
  if (ensemble === undefined) return '';
  return `Members: ${ensemble.members.map(({ id, place }) => `${id === serverId ? '*' : ''}${id}=${place}`).join(' ')}\n`;
}

function formatCertificates({ certificates }: CoordinatorReport): string {
  const expiring = certificates.filter((expiry) => isExpiring(expiry, Date.now()));
  return [...new Set(expiring.map((expiry) => `Certificate: ${JSON.stringify(expiry)}\n`))].join('');
}

function formatSynchronization(report: CoordinatorReport): string {
  const { zabState, leader, own } = report.quorum() ?? {};
  const isLearning = zabState === 'synchronization' && leader !== undefined && leader.id !== own?.id;
  return isLearning ? `Synchronizing: with member ${leader.id}\n` : '';
}

function formatDispute({ comparison }: CoordinatorReport): string {
  const { result } = comparison;
  if (result === undefined || !isDisputed(result)) {
    return comparison.isDisputed
      ? 'Mismatch: the members do not all have the same data, and no majority shows which is right\n'
      : '';
  }
  const ids = result.members.filter(({ verdict }) => verdict === 'disputed').map(({ id }) => id);
  return `Mismatch: members ${ids.join(', ')} do not all have the same data at zxid ${formatZxid(result.zxid)}\n`;
}

/**
 * A Reeve extension, which also makes a leader begin a comparison. The result of that one is the first with a `round`
 * above `rounds`.
 */
function comparison(report: CoordinatorReport): string {
  const { rounds, result } = report.comparison;
  const { isLeader = false, epoch = 0 } = report.quorum() ?? {};
  return `${JSON.stringify({ isLeader, epoch, rounds, result })}\n`;
}

function proposalSizes({ last, min, max }: SizeReport): string {
  return `Proposal sizes last/min/max: ${last}/${min}/${max}`;
}

async function monitor(report: CoordinatorReport): Promise<string> {
  const values = (await report.monitor()).flatMap(monitorLines);
  return lines(
    values.map(([name, value]) => {
      const prefix = name.startsWith('reeve_') ? '' : 'zk_';
      return `${prefix}${name}\t${name.startsWith('avg_') ? decimal(Number(value)) : value}`;
    }),
  );
}

async function configuration(report: CoordinatorReport): Promise<string> {
  const { clientPort, secureClientPort, dataDir, dataLogDir, ensemble, ...rest } = report.configuration();
  const { dataBytes, logBytes } = await report.directories();
  const rows = {
    clientPort,
    secureClientPort,
    dataDir,
    dataDirSize: dataBytes,
    dataLogDir,
    dataLogSize: logBytes,
    ...rest,
  };
  return lines([...toSettings(rows), ...(ensemble === undefined ? [] : ensembleLines(ensemble))]);
}

function ensembleLines({ members, version, ...own }: EnsembleReport): string[] {
  return [
    ...toSettings(own),
    'membership: ',
    ...members.map(({ id, place }) => `server.${id}=${place}`),
    `version=${version.toString(16)}`,
  ];
}

async function directories(report: CoordinatorReport): Promise<string> {
  const { dataBytes, logBytes } = await report.directories();
  return lines([`datadir_size: ${dataBytes}`, `logdir_size: ${logBytes}`]);
}

function dump(report: CoordinatorReport): string {
  const expiries = [...report.expiries()];
  const sessions = expiries.reduce((count, [, ids]) => count + ids.length, 0);
  const owners = [...report.ephemerals()];
  const connections = report.connections();
  return lines([
    'SessionTracker dump:',
    `Session Sets (${expiries.length})/(${sessions}):`,
    ...expiries.flatMap(([ms, ids]) => [
      `${ids.length} expire at ${formatJavaDate(ms)}:`,
      ...ids.map((id) => `\t${hexId(id)}`),
    ]),
    'ephemeral nodes dump:',
    `Sessions with Ephemerals (${owners.length}):`,
    ...owners.flatMap(([id, paths]) => [`${hexId(id)}:`, ...paths.map((path) => `\t${path}`)]),
    'Connections dump:',
    `Connections Sets (${connections.length})/(${connections.length}):`,
    ...connections.map((one) => `\tip: /${one.address}:${one.port} sessionId: ${hexId(one.session)}`),
  ]);
}

/** Formats a timestamp like Java's `Date.toString`, such as `Fri Nov 20 19:10:17 UTC 2026`. */
function formatJavaDate(ms: number): string {
  const [day, date, month, year, time] = new Date(ms).toUTCString().replace(',', '').split(' ');
  return `${day} ${month} ${date} ${time} UTC ${year}`;
}

function watchSummary(report: CoordinatorReport): string {
  const { watchers, paths, watches } = report.watchSummary();
  return `${watchers} connections watching ${paths} paths\nTotal watches:${watches}\n`;
}

function grouped(groups: readonly (readonly [head: string, rest: readonly string[]])[]): string {
  return lines([...groups.flatMap(([head, rest]) => [head, ...rest.map((one) => `\t${one}`)]), '']);
}

function toSettings(values: object): string[] {
  return Object.entries(values).map(([name, value]) => `${name}=${value}`);
}

function lines(all: readonly string[]): string {
  return `${all.join('\n')}\n`;
}
