import { findDurationAdvice, toDurationMs } from '@reeve/base';
import { isSignalName, isStreamName, SIGNAL_NAME_RULE, STREAM_NAME_RULE } from '@reeve/tasks';
import { takeOptions } from '../options/known-options.ts';
import { TOKEN_OPTIONS } from '../results/handle-options.ts';
import type { TokenOptions } from '../results/task-handle.ts';
import { invalidArgument, quoteValue, requireBoolean, shortText } from '../submit/argument-checks.ts';

/** The validated options of a token. */
export interface TokenGrant {
  readonly streams: readonly string[];
  readonly signals: readonly string[];
  readonly cancel: boolean;
  readonly by?: string;
}

/** Keeps a token within the header size of common proxies. */
const NAMES_MAX = 16;
const EXPIRES_MS_MAX = 24 * 3_600_000;

/** @throws ReeveError `invalid_argument` */
export function parseTokenOptions(options: TokenOptions): TokenGrant & { readonly expiresMs: number } {
  const taken = takeOptions(options, 'createToken()', TOKEN_OPTIONS);
  const { streams = [], signals = [], cancel = false, expires = '15m', by } = taken;
  requireNames(streams, { of: 'stream', isName: isStreamName, rule: STREAM_NAME_RULE });
  requireNames(signals, { of: 'signal', isName: isSignalName, rule: SIGNAL_NAME_RULE });
  requireBoolean(cancel, 'cancel');
  const expiresMs = toDurationMs(expires);
  if (expiresMs === undefined || !(expiresMs > 0 && expiresMs <= EXPIRES_MS_MAX)) {
    const advice = findDurationAdvice(expires) ?? "Use a duration of at most 24 hours, such as '15m'.";
    throw invalidArgument(`Invalid \`expires\` ${quoteValue(expires)}.`, { advice });
  }
  return { streams, signals, cancel, expiresMs: Math.ceil(expiresMs), ...shortText(by, 'by') };
}

interface NameRule {
  readonly of: string;
  readonly isName: (name: unknown) => boolean;
  readonly rule: string;
}

function requireNames(names: unknown, { of, isName, rule }: NameRule): void {
  if (!Array.isArray(names) || names.length > NAMES_MAX)
    throw invalidArgument(`\`${of}s\` must be an array of up to ${NAMES_MAX} names; got ${quoteValue(names)}.`);
  for (const name of names)
    if (!isName(name)) throw invalidArgument(`Invalid ${of} name ${quoteValue(name)}: expected ${rule}.`);
}
