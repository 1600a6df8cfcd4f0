import type { ReleaseReport, ReleaseSelection } from '@reeve/durable/release-check/release-report';
import { type ConnectOptions, ReeveError } from '@reeve/sdk';
import { quoteValue, requireKnownOptions, requireSignal } from '@reeve/sdk-core/in-handler';

/** The options of `checkRelease()`. Those of the connection have the same defaults as in `connect()`. */
export interface CheckReleaseOptions
  extends ReleaseSelection,
    Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'encryption'> {}

const LISTS = ['handlers', 'queues', 'only', 'ignore'] as const;
const OPTIONS = [
  ...LISTS,
  'replayTimeoutMs',
  'signal',
  'onProgress',
  'connect',
  'root',
  'namespace',
  'auth',
  'tls',
  'encryption',
];
const advice = "Example: checkRelease({ handlers: ['./handlers.ts'], queues: ['billing'] }).";

/**
 * Replays the unfinished durable tasks of a cluster on new code, as `reeve check-release` does. It runs no step and writes
 * nothing. A finding does not reject: it is part of the report.
 *
 * @example
 * const report = await checkRelease({ handlers: ['./handlers.ts'] });
 * if (report.outcome !== 'passed') process.exitCode = 1;
 */
export async function checkRelease(options: CheckReleaseOptions): Promise<ReleaseReport> {
  validate(options);
  const { runReleaseCheck, withReadSession } = await import('@reeve/worker/release-check');
  return withReadSession(options, (session) => runReleaseCheck({ ...options, ...session }));
}

function validate(options: CheckReleaseOptions): void {
  const refuse = (message: string) => new ReeveError({ code: 'invalid_argument', advice }, message);
  if (!(options?.handlers?.length > 0)) throw refuse('checkRelease() requires the files of the new handlers.');
  requireKnownOptions(options, { of: 'checkRelease()', known: OPTIONS });
  for (const name of LISTS) {
    const list: unknown = options[name];
    if (list !== undefined && !(Array.isArray(list) && list.every((item) => typeof item === 'string')))
      throw refuse(`The option ${name} must be a list of strings; got ${quoteValue(list)}.`);
  }
  const { replayTimeoutMs = 1, signal } = options;
  if (!(Number.isFinite(replayTimeoutMs) && replayTimeoutMs > 0))
    throw refuse(`The option replayTimeoutMs must be a positive number; got ${quoteValue(replayTimeoutMs)}.`);
  requireSignal(signal);
}
