import { FAILURE_RATES, isFailurePercent } from '../lifecycle/handler-failures.ts';
import { BACKLOGS, isBacklogMax } from '../limits/backlogs.ts';
import { BREAKERS, toBreakerPolicy } from '../limits/breakers.ts';
import { isWeight, WEIGHT_RULE, WEIGHTS } from '../limits/fairness.ts';
import { HANDLER_PAUSES } from '../limits/handler-pauses.ts';
import { RATES, toRate } from '../limits/rate-limits.ts';
import { INLINE_MAX_KEY, parseInlineMax } from '../records/blobs.ts';

/** A config key in one of Reeve's own subtrees that has no effect. */
export interface IgnoredSetting {
  readonly key: string;
  /** What to do instead. */
  readonly advice: string;
}

/** Returns advice if Reeve ignores the value at `path` below the subtree, which is a field of `parent`. */
type Check = (path: string, value: unknown, parent: unknown) => string | undefined;

const LIMIT = /^(?!serial\/)[^/]+(\/(of|ofEncoded)\/[^/]+)?\/atOnce$/;
const RATE_FIELD = /^((queues|handlers)\/[^/]+|keys\/[^/]+(\/of\/[^/]+)?)\/(limit|periodMs|burst)$/;
const BREAKER_FIELD = /^(handlers\/[^/]+|keys\/[^/]+(\/of\/[^/]+)?)\/(failures|backoffMs|backoffMaxMs)$/;
const PAUSE_FIELD = /^[^/]+\/(since|by|reason)$/;

const checkLimit: Check = (path) => {
  if (LIMIT.test(path)) return undefined;
  const [family] = path.split('/');
  if (family === 'serial') return 'The concurrency limit of "serial" keys is always 1.';
  return `For a rate limit, run "reeve keys set ${family} --rate 10/s". For a concurrency limit, set limits/${family}/atOnce.`;
};

const checkRate: Check = (path, _, parent) => {
  if (RATE_FIELD.test(path) && toRate(parent) !== undefined) return undefined;
  const [folder = '', name = 'NAME'] = path.split('/');
  const command = ['queues', 'handlers', 'keys'].includes(folder) ? `${folder} set ${name}` : 'queues set NAME';
  return `To set a rate limit, run "reeve ${command} --rate 10/s".`;
};

const checkBreaker: Check = (path, _, parent) =>
  BREAKER_FIELD.test(path) && toBreakerPolicy(parent) !== undefined
    ? undefined
    : 'To set a circuit breaker, run "reeve breakers set handler NAME --failures 5".';

function checkPause(command: string): Check {
  return (path, _, parent) =>
    PAUSE_FIELD.test(path) && Object.hasOwn(parent as object, 'since')
      ? undefined
      : `To pause tasks, run "reeve ${command} pause ${path.split('/')[0]}".`;
}

const checkLate: Check = (path, value) =>
  !path.includes('/') && Number.isSafeInteger(value) && (value as number) > 0
    ? undefined
    : `To set a latency threshold, run "reeve queues set ${path.split('/')[0]} --late 30s".`;

const checkBacklog: Check = (path, value) =>
  !path.includes('/') && isBacklogMax(value)
    ? undefined
    : `To set a maximum backlog, run "reeve queues set ${path.split('/')[0]} --max-backlog 10000".`;

const checkFailureRate: Check = (path, value) =>
  !path.includes('/') && isFailurePercent(value)
    ? undefined
    : `To set a maximum failure rate, run "reeve handlers set ${path.split('/')[0]} --max-failure-rate 50%".`;

const checkWeight: Check = (path, value) =>
  !path.includes('/') && isWeight(value) ? undefined : `Set weights/KEY to ${WEIGHT_RULE}.`;

const checkStorage: Check = (path, value) =>
  /^inline/i.test(path) && (path !== 'inlineMax' || parseInlineMax(value) === undefined)
    ? `Set ${INLINE_MAX_KEY} to a size from 1K to 256K.`
    : undefined;

/** `queues` and `workers` are absent because their schemas refuse unknown keys. */
const CHECKS: ReadonlyMap<string, Check> = new Map([
  ['limits', checkLimit],
  [RATES, checkRate],
  [BREAKERS, checkBreaker],
  ['pauses', checkPause('queues')],
  [HANDLER_PAUSES, checkPause('handlers')],
  ['late', checkLate],
  [BACKLOGS, checkBacklog],
  [FAILURE_RATES, checkFailureRate],
  [WEIGHTS, checkWeight],
  ['storage', checkStorage],
]);

/** The subtrees of the configuration that Reeve reads, but that may also hold the settings of applications. */
export const LENIENT_SETTINGS: readonly string[] = [...CHECKS.keys()];

/** Lists the values that Reeve ignores in one subtree of the configuration. */
export function findIgnoredSettings(tree: string, document: unknown): readonly IgnoredSetting[] {
  const check = CHECKS.get(tree);
  if (check === undefined || document === undefined) return [];
  if (!isFolder(document)) return [{ key: tree, advice: `Reeve reads only the keys below ${tree}/.` }];
  const visit = (parent: object, prefix: string): readonly IgnoredSetting[] =>
    Object.entries(parent).flatMap(([name, value]) => {
      const path = `${prefix}${name}`;
      if (isFolder(value)) return visit(value, `${path}/`);
      const advice = check(path, value, parent);
      return advice === undefined ? [] : [{ key: `${tree}/${path}`, advice }];
    });
  return visit(document, '');
}

function isFolder(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
