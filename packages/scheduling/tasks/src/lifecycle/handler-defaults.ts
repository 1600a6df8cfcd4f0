import { canKeepOrder } from '../limits/kept-keys.ts';
import { type DefaultableOption, SPEC_DEFAULTS, type TaskSpec } from '../records/task.ts';

/** The options that a worker takes from the handler if the submitter did not set them. */
export type AttemptOptions = { readonly [Name in DefaultableOption]?: number | undefined } & Pick<
  TaskSpec,
  'retainMs' | 'keepOrder'
> & { readonly repeat?: 'once'; readonly trace?: 'child' };

const NAMES: readonly DefaultableOption[] = ['retries', 'backoffMs', 'backoffMaxMs', 'timeoutMs'];

/** Fills in the built-in defaults. The maximum backoff is never shorter than the first by default. */
function complete(options: AttemptOptions): Readonly<Record<DefaultableOption, number>> {
  const { retries = 0, backoffMs = SPEC_DEFAULTS.retry.backoffMs, timeoutMs = SPEC_DEFAULTS.timeoutMs } = options;
  const { backoffMaxMs = Math.max(SPEC_DEFAULTS.retry.backoffMaxMs, backoffMs) } = options;
  return { retries, backoffMs, backoffMaxMs, timeoutMs };
}

/** Lists the options that are set to their built-in default, which a spec's values alone cannot show. */
export function listExplicitOptions(options: AttemptOptions): readonly DefaultableOption[] {
  return NAMES.filter((name) => options[name] === complete({ ...options, [name]: undefined })[name]);
}

/** Returns the options that the submitter of a task has set. */
export function readAttemptOptions({ retry, timeoutMs, explicit = [] }: TaskSpec): AttemptOptions {
  const { attemptsMax, backoffMs, backoffMaxMs } = retry;
  const values = { retries: attemptsMax - 1, backoffMs, backoffMaxMs, timeoutMs };
  const unset = listExplicitOptions(values).filter((name) => !explicit.includes(name));
  return Object.fromEntries(NAMES.filter((name) => !unset.includes(name)).map((name) => [name, values[name]]));
}

/** Whether the submitter has set an option, such as `once: false`, which the handler's default does not replace. */
export function isTurnedOff({ explicit }: TaskSpec, name: 'repeat' | 'keepOrder' | 'trace'): boolean {
  return explicit?.includes(name) === true;
}

/** Applies a handler's defaults to the options that the submitter did not set. An at-most-once task gets no retries. */
export function applyHandlerDefaults(spec: TaskSpec, defaults: AttemptOptions): TaskSpec {
  const { retries, backoffMs, backoffMaxMs, timeoutMs } = complete({ ...defaults, ...readAttemptOptions(spec) });
  const repeat = defaults.repeat === undefined || isTurnedOff(spec, 'repeat') ? spec.repeat : defaults.repeat;
  const retry = { attemptsMax: repeat === 'once' ? 1 : retries + 1, backoffMs, backoffMaxMs };
  const keepOrder = defaults.keepOrder === true && canKeepOrder(spec) && !isTurnedOff(spec, 'keepOrder');
  const retainMs = spec.inheritsRetain
    ? { ...spec.retainMs, ...defaults.retainMs }
    : (spec.retainMs ?? defaults.retainMs);
  const trace = defaults.trace && spec.trace && !isTurnedOff(spec, 'trace') && { ...spec.trace, as: defaults.trace };
  const rare = { ...(retainMs && { retainMs }), ...(keepOrder && { keepOrder }), ...(trace && { trace }) };
  return { ...spec, repeat, retry, timeoutMs, ...rare };
}
