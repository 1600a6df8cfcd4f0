import { codeOf, messageOf, parseRetryAfterMs } from '@reeve/base';
import { ReeveError, type ReeveErrorCode, type ReeveFacts } from '../reeve-error.ts';

/** A try that has failed. */
export class Failure {
  readonly error: ReeveError;
  /** `foreign`: the response is not Reeve's, and suggests a wrong address. `unauthorized`: a new token may help. */
  readonly kind: 'final' | 'transient' | 'foreign' | 'unauthorized';
  /** Whether the request may have been carried out. */
  readonly mayHaveRun: boolean;
  /** The outcome of the task, if the failure is that it has finished. */
  readonly outcome: string | undefined;

  constructor(error: ReeveError, details: Pick<Failure, 'kind' | 'mayHaveRun'> & { readonly outcome?: unknown }) {
    this.error = error;
    this.kind = details.kind;
    this.mayHaveRun = details.mayHaveRun;
    this.outcome = details.outcome as string | undefined;
  }
}

/** The fields of an error response that the client uses. */
interface Problem extends Pick<ReeveFacts, 'advice' | 'taskId' | 'index' | 'reason' | 'inPlace' | 'encryptionKeyId'> {
  readonly code: string;
  readonly detail?: string;
  /** The name of `detail` in `streamResponse()`. */
  readonly message?: string;
  readonly outcome?: string;
}

/** The codes of the HTTP API that the SDK lacks. They become the `reason` of `refused`. */
const HTTP_CODE =
  /^(no_key|not_allowed|other_origin|host_refused|not_found|method_not_allowed|unsupported_media_type|too_many_requests|internal_error)$/;
/** The console has lost its coordinator or is stopping. */
const INTERRUPTED_CODE = /^(unreachable|closed|aborted|deadline_exceeded)$/;
/** The request has not left this machine. */
const UNSENT_CODE = /^(ECONNREFUSED|ConnectionRefused|ENOTFOUND|EAI_AGAIN)$/;
const SIZE_ADVICE = 'A value can have 32 MiB. A proxy in front of the console may have a lower limit.';

/** Describes a request that has got no complete response. */
export function toNetworkFailure(cause: unknown, url: string): Failure {
  const inner = (cause as Error | undefined)?.cause ?? cause;
  const message = `Cannot reach ${url}: ${messageOf(inner) || codeOf(inner)}.`;
  const error = new ReeveError({ code: 'unreachable', connect: url }, message, { cause });
  return new Failure(error, { kind: 'transient', mayHaveRun: !UNSENT_CODE.test(codeOf(inner) ?? '') });
}

/** Describes a response that is an error, or is not of the expected type. */
export function toResponseFailure({ status, headers }: Response, text: string, url: string): Failure {
  const retryAfterMs = parseRetryAfterMs(headers.get('retry-after') ?? '', Date.now());
  const wait = retryAfterMs === undefined ? {} : { retryAfterMs };
  const problem = readJson(text) as Problem | null | undefined;
  const isProblem = headers.get('content-type')?.includes('problem+json') || problem?.code === 'invalid_argument';
  if (status === 413) {
    const message = `The request is too large for ${url}.`;
    const error = new ReeveError({ code: 'invalid_argument', reason: 'too_large', advice: SIZE_ADVICE }, message);
    return new Failure(error, { kind: 'final', mayHaveRun: false });
  }
  if (isProblem && typeof problem?.code === 'string') return fromProblem(problem, wait);
  const isTransient = status >= 500 || [408, 425, 429].includes(status);
  const advice = 'Check the address, and the proxy in front of it. Redirects are not followed.';
  const facts = { code: 'refused', reason: `http_${status}`, ...wait, ...(!isTransient && { advice }) } as const;
  const error = new ReeveError(facts, `${url} has responded with status ${status}, and not as Reeve does.`);
  const kind = isTransient ? 'transient' : status === 401 || status === 403 ? 'final' : 'foreign';
  return new Failure(error, { kind, mayHaveRun: status >= 500 });
}

function fromProblem(problem: Problem, wait: Pick<ReeveFacts, 'retryAfterMs'>): Failure {
  const { code, detail, message, advice, taskId, index, reason, inPlace, encryptionKeyId, outcome } = problem;
  const facts: ReeveFacts = {
    ...(HTTP_CODE.test(code)
      ? { code: 'refused', reason: code }
      : { code: code as ReeveErrorCode, ...(reason && { reason }) }),
    ...(advice && { advice }),
    ...(taskId && { taskId }),
    ...(index !== undefined && { index }),
    ...(inPlace && { inPlace }),
    ...(encryptionKeyId && { encryptionKeyId }),
    ...wait,
  };
  const isInterrupted = INTERRUPTED_CODE.test(code);
  const isTransient = isInterrupted || code === 'too_many_requests';
  const kind = isTransient ? 'transient' : code === 'no_key' ? 'unauthorized' : 'final';
  const mayHaveRun = isInterrupted || code === 'internal_error';
  return new Failure(new ReeveError(facts, detail ?? message ?? code), { kind, mayHaveRun, outcome });
}

/** Returns a copy of an error with more facts. */
export function withFacts(error: ReeveError, facts: Partial<ReeveFacts>, message = error.message): ReeveError {
  return new ReeveError({ ...error.facts, ...facts }, message, error.cause === undefined ? {} : { cause: error.cause });
}

/** Returns undefined unless the text is JSON. */
export function readJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
