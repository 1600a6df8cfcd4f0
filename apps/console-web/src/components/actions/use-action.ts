import { useEffect, useRef, useState } from 'preact/hooks';
import { address } from '../../data/address.ts';
import { RequestError, requestPlan, sendWrite, type WriteOptions, type WriteRequest } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import { Store } from '../../data/store.ts';
import { reloadReads } from '../../data/use-query.ts';

/** The outcome of the last change, and a change that follows from it. */
interface Notice {
  readonly text: string;
  readonly isError?: true;
  readonly offer?: { readonly verb: 'Undo' | 'Try again'; readonly change: () => Change } | undefined;
}

export const notice = new Store<Notice | undefined>(undefined);

interface Attempt {
  readonly change: Change;
  readonly key: string;
  /** The open form that has sent it or, after the press of a button, the change itself, which "Try again" resends. */
  readonly origin: object;
}

/** For each resource, such as `/schedules/nightly`, the latest attempt if its outcome is unknown. */
const unanswered = new Map<string, Attempt>();

address.follow(() => {
  notice.set(undefined);
  unanswered.clear();
});

interface RunOptions<T> extends Omit<WriteOptions<T>, 'key'> {
  readonly onDone?: ((response: T) => void) | undefined;
  /** Returns true if it has dealt with the error. */
  readonly onRefused?: ((error: RequestError) => boolean) | undefined;
}

/**
 * Makes one change at a time. This is the only way in which a page writes. A form shows `error` itself and is submitted
 * again. The failure of a button goes to the page's notice.
 */
export function useAction(control: 'form' | 'button') {
  const [{ isBusy, error }, setState] = useState<{ isBusy: boolean; error?: RequestError }>({ isBusy: false });
  // The state changes only with the next render, which a second event can precede.
  const lock = useRef(false);
  /** @param build throws a `RequestError` for invalid input */
  const run = async <T>(build: () => Change<T>, { onDone, onRefused, ...options }: RunOptions<T> = {}) => {
    if (lock.current) return;
    lock.current = true;
    setState({ isBusy: true });
    const { path } = address.value;
    let change: Change<T> | undefined;
    try {
      change = build();
      const origin = control === 'form' ? lock : change;
      const { response, sent } = await sendOnce(change, origin, options).finally(reloadReads);
      // A user who has left the page is not taken anywhere else.
      if (address.value.path === path) onDone?.(response);
      notice.set(sent.done && { text: sent.done(response), offer: toUndoOffer(sent, response) });
      setState({ isBusy: false });
    } catch (thrown) {
      const error = thrown as RequestError;
      if (control === 'button' && !onRefused?.(error)) notice.set(toFailureNotice(error, change));
      setState({ isBusy: false, error });
    }
    lock.current = false;
  };
  return { isBusy, error, run };
}

function toFailureNotice(error: RequestError, sent: Change | undefined): Notice {
  const offer =
    sent && error instanceof UnansweredError ? ({ verb: 'Try again', change: () => sent } as const) : undefined;
  return { text: describeFailure(error, '"Try again"'), isError: true, offer };
}

function toUndoOffer({ undo }: Change, response: unknown): Notice['offer'] {
  // Without a confirmation of its own, an undo removes the notice.
  const silence = ({ done: _, ...change }: Change) => change;
  return undo && { verb: 'Undo', change: () => silence(undo(response)) };
}

/** A change that may have been applied. Repeating it sends the same idempotency key. */
class UnansweredError extends RequestError {}

async function sendOnce<T>(change: Change<T>, origin: object, options: Omit<WriteOptions<T>, 'key'>) {
  const resource = [change.request].flat()[0]?.path.split('/', 3).join('/') ?? '';
  const before = unanswered.get(resource);
  const attempt = before && isRepeat(before, change, origin) ? before : { change, key: createKey() };
  const { key, change: sent } = attempt;
  unanswered.delete(resource);
  try {
    const { request } = sent;
    const response =
      'path' in request ? await sendWrite(request, { ...options, key }) : ((await sendEach(request, key)) as T);
    return { response, sent };
  } catch (error) {
    if (isRefusal(error)) throw error;
    unanswered.set(resource, { ...attempt, origin });
    const { message, problem } = error as RequestError;
    throw new UnansweredError({ detail: message, ...(problem?.advice && { advice: problem.advice }) });
  }
}

/** The server scopes a key to its task, so the requests share one. */
async function sendEach(requests: readonly WriteRequest[], key: string) {
  const results = await Promise.allSettled(requests.map((request) => sendWrite(request, { key })));
  for (const result of results) if (result.status === 'rejected' && !isRefusal(result.reason)) throw result.reason;
  return results;
}

/**
 * Whether a change continues an unanswered attempt. From another origin, only a change that adds work does. Any other
 * sets a state, which a colleague may have reverted since, so it must be applied again.
 */
function isRepeat(before: Attempt, change: Change, origin: object): boolean {
  const identify = ({ request, shown }: Change) => JSON.stringify([request, shown]);
  return identify(before.change) === identify(change) && (before.origin === origin || change.addsWork === true);
}

function isRefusal(error: unknown): boolean {
  const { status = 500 } = error instanceof RequestError ? error.problem : {};
  // A 429 or a 401 turns a repeat away without looking at its key.
  return status < 500 && ![401, 408, 429].includes(status);
}

/** Builds a UUIDv7, the only kind of idempotency key that goes with every option of a submit. */
export function createKey(): string {
  const random = Array.from(crypto.getRandomValues(new Uint8Array(18)), (byte) => (byte % 16).toString(16)).join('');
  const digits = `${Date.now().toString(16).padStart(12, '0')}7${random.slice(0, 3)}8${random.slice(3)}`;
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** @param repeat names the safe way to repeat an unanswered change */
export function describeFailure(error: RequestError, repeat = 'Trying again'): string {
  const doubt =
    error instanceof UnansweredError && `The change may have been applied. ${repeat} does not apply it twice.`;
  return [error.message, error.problem?.advice, doubt].filter(Boolean).join(' ');
}

/** The server's description of a change. */
export interface Plan<T> {
  /** The latest one, which stays until the next arrives. */
  readonly data?: T | undefined;
  readonly error?: RequestError | undefined;
  /** Whether `data` describes the change as it is now. */
  readonly isReady: boolean;
}

/** Sends a change as a dry run, and again whenever its request or `round` changes. */
export function usePlan<T>(
  change: Change | undefined,
  { delayMs = 0, round }: { readonly delayMs?: number; readonly round?: unknown } = {},
): Plan<T> {
  const [answer, setAnswer] = useState<Omit<Plan<T>, 'isReady'> & { readonly asked?: string }>({});
  const [request] = [change?.request].flat();
  const asked = JSON.stringify([request, round]);
  useEffect(() => {
    if (request === undefined) return;
    let isStale = false;
    const show = (outcome: typeof answer) => isStale || setAnswer({ ...outcome, asked });
    const timer = setTimeout(() => {
      requestPlan<T>(request).then(
        (data) => show({ data }),
        (error: RequestError) => show({ error }),
      );
    }, delayMs);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [asked]);
  const isCurrent = answer.asked === asked;
  return {
    data: answer.data,
    error: isCurrent ? answer.error : undefined,
    isReady: isCurrent && answer.error === undefined,
  };
}
