/* Which features have acted on a task. An option counts only where it changed what happened. */
import { type Blocker, listBlockers } from './blockers.ts';
import { listWaits } from './due.ts';
import { type Evidence, findReplaced, type Subject } from './subject.ts';

type HasActed = (subject: Subject, evidence: Evidence) => unknown;

/** A wait longer than this had a reason. */
const BLOCKED_MS = 40;

const waitedFor =
  (cause: string): HasActed =>
  (subject, evidence) =>
    listWaits(subject, evidence).some((wait) => wait.cause === cause);

const blockersBySubject = new WeakMap<Subject, readonly Blocker[]>();

/** The blockers at the start of each wait that lasted. */
function listFirstBlockers(subject: Subject, evidence: Evidence): readonly Blocker[] {
  const blockers =
    blockersBySubject.get(subject) ??
    listWaits(subject, evidence).flatMap(({ from, due, to }) => {
      const ready = Math.max(from, due.to);
      const window = { from: ready, to: ready + BLOCKED_MS };
      return window.to < to ? [...listBlockers(subject, window, evidence)] : [];
    });
  blockersBySubject.set(subject, blockers);
  return blockers;
}

const blockedBy =
  (...names: readonly Blocker[]): HasActed =>
  (subject, evidence) =>
    listFirstBlockers(subject, evidence).some((name) => names.includes(name));

const called =
  (kind: string): HasActed =>
  ({ passes }) =>
    passes.some(({ calls }) => calls.some((call) => call.kind === kind && call.end !== undefined));

const FEATURES = {
  unique: ({ task }, { submissions }) => submissions.some(({ taskId, how }) => taskId === task.id && how !== 'created'),
  debounce: (subject, evidence) => subject.args.debounceMs && findReplaced(subject, evidence),
  delay: ({ args, assignments }) => (args.delayMs || args.runInMs) && assignments.length > 0,
  rate: blockedBy('rate', 'hold'),
  serial: (subject, evidence) => subject.args.serial && blockedBy('serial')(subject, evidence),
  limit: blockedBy('queue-limit', 'key-limit'),
  pause: blockedBy('pause'),
  resources: blockedBy('resources'),
  deadline: ({ run: { status } }) =>
    status?.outcome === 'expired' || status?.cancellation?.reason === 'deadline_exceeded',
  timeout: ({ passes }) => passes.some(({ executions }) => executions.some(({ abort }) => abort?.isTimeout)),
  backoff: waitedFor('backoff'),
  deferral: waitedFor('deferral'),
  suspension: waitedFor('suspension'),
  'worker-exit': waitedFor('requeue'),
  shards: ({ part }) => part !== undefined,
  step: called('step'),
  sleep: called('sleep'),
  signal: called('signal'),
  children: called('result'),
  cancel: ({ calls, run }) => run.status?.outcome === 'cancelled' && calls.some(({ method }) => method === 'cancel'),
  'clean-up': ({ passes }) =>
    passes.some(({ calls }) => calls.some(({ kind, isCleanUp }) => kind === 'step' && isCleanUp)),
  retry: ({ run }) => run.isRetry,
  move: ({ run }) => new Set(run.specs.map(({ spec }) => spec.queue)).size > 1,
  retention: ({ task }) => task.isDeleted,
} as const satisfies Record<string, HasActed>;

const NAMES = Object.keys(FEATURES) as (keyof typeof FEATURES)[];

/** The SDK refuses these on one task. */
const REFUSED = ['unique+debounce', 'debounce+delay'];

const toPairs = (names: readonly string[]) => names.flatMap((a, i) => names.slice(i + 1).map((b) => `${a}+${b}`));

export const ALL_PAIRS: readonly string[] = toPairs(NAMES).filter((pair) => !REFUSED.includes(pair));

/** The pairs of features that acted on one task, in any of its runs. What acts on a fan-out also acts on its parts. */
export function listPairs(evidence: Evidence): string[] {
  const acted = new Map<string, Set<string>>();
  for (const subject of evidence.subjects) {
    const whole = subject.part === undefined ? undefined : subject.parent?.task.id;
    const names = acted.get(subject.task.id) ?? new Set();
    for (const name of acted.get(whole ?? '') ?? []) names.add(name);
    for (const name of NAMES) if (FEATURES[name](subject, evidence)) names.add(name);
    acted.set(subject.task.id, names);
  }
  return [...new Set([...acted.values()].flatMap((names) => toPairs(NAMES.filter((name) => names.has(name)))))];
}
