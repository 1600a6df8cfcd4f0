import type { Patch } from './bundle.ts';
import type { ProfileName } from './profiles.ts';

/** A fixed bug, and the source patch that brings it back. */
export type Revert = {
  /** What goes wrong without the fix. */
  readonly bug: string;
  readonly patch: Patch;
  /** The simulator must report one of these rules within `SEEDS_MAX` seeds. */
  readonly rules: readonly string[];
} & (
  | { readonly profile: ProfileName }
  /** The name of a file in `plans`, for a race that generated plans rarely hit. */
  | { readonly plan: string }
);

/** A generated plan is small, so it gets more seeds than a story in the same time. */
export const SEEDS_MAX = { story: 40, generated: 300, plan: 10 };

const remove = (find: string): Patch => ({ find, replace: '' });

/**
 * Proves that the checkers can fail: one to three bugs for each invariant and each family of checkers. The coordinator's
 * simulator covers I8 with `--broken`. A patch is one short condition, because each one has to follow every refactoring. To
 * keep a fixed bug from returning, save its plan in `plans` instead.
 *
 * `npm run sim -- tasks --revert NAME` runs the simulator with one of these; `reverts.test.ts` runs all.
 */
export const REVERTS: Readonly<Record<string, Revert>> = {
  // I1 No task is lost
  'signal-during-disconnection': {
    bug: 'a task keeps waiting for a signal that was sent while the master was disconnected',
    patch: { find: "'retries', 'signals'] as const;", replace: "'retries'] as const;" },
    rules: ['progress'],
    plan: 'changes-during-disconnection.plan',
  },

  // I2 One writer
  'grant-outlives-revocation': {
    bug: 'a submit uses a grant that the primary has just revoked',
    patch: remove("{ op: 'check', path: layout.slotGrant, version },"),
    rules: ['grant-forged'],
    profile: 'grants',
  },

  // I3 One assignment
  'granted-task-seen-waiting': {
    bug: 'the primary assigns a task between the events of its creation and of its granted assignment',
    patch: {
      find: 'if (task.page !== undefined) parts.push(',
      replace: 'parts.push(...parts.splice(checks.length, 1)); if (task.page !== undefined) parts.push(',
    },
    rules: ['one-assignment'],
    profile: 'grants',
  },

  // I4 Finished once
  'repeated-completion': {
    bug: 'a completion that is repeated after a lost reply ends a later attempt, or undoes a retry()',
    patch: { find: 'if (doubtful.length > 0) await', replace: 'if (false) await' },
    profile: 'retry-storm',
    rules: ['finished-once'],
  },

  // I5 At most once
  'once-of-handler': {
    bug: 'a task that is submitted by name runs again after a crash, although its handler has the default once',
    patch: { find: 'if (onceHandlers === undefined ||', replace: 'if (true ||' },
    rules: ['at-most-once'],
    plan: 'once-of-handler.plan',
  },

  // I6 User code is fenced
  'key-after-timeout': {
    bug: 'a handler that ignores its timeout runs beside the next task of its serial key',
    patch: { find: 'code !== undefined && spec.holdsLimits &&', replace: 'false &&' },
    rules: ['overlap'],
    plan: 'key-after-timeout.plan',
  },

  // I7 A crash is not a special case
  'holds-forgotten': {
    bug: 'a new primary ignores the holds of keys',
    patch: remove('for (const hold of found) holds.add(hold);'),
    plan: 'hold-in-new-term.plan',
    rules: ['hold'],
  },
  'usage-forgotten': {
    bug: 'a new primary ignores the stored usage of a rate limit',
    patch: remove('if (usage !== undefined) gate.restore(id, usage, now);'),
    profile: 'failover',
    rules: ['rate-limit'],
  },

  // Placement and order
  'assignments-in-flight-hold-nothing': {
    bug: 'the primary hands out resources again while their assignment is being written',
    patch: remove('this.#ledger.add(task);'),
    profile: 'resources',
    rules: ['oversubscribed'],
  },
  'oldest-tenant-first': {
    bug: 'a tenant with a backlog takes every slot',
    patch: { find: 'if (standing === other.standing || ', replace: 'if (true || ' },
    profile: 'tenants',
    rules: ['fair-share'],
  },
  'order-not-kept': {
    bug: 'a later task passes one with keepOrder during its backoff',
    patch: { find: 'return keepOrder === true ? keys.filter(', replace: 'return false ? keys.filter(' },
    rules: ['keep-order'],
    plan: 'keep-order.plan',
  },

  // Timeliness
  'oldest-queue-first': {
    bug: 'a burst in one queue takes every slot of its workers',
    patch: remove(' || compareUsage(a, b)'),
    rules: ['held-up'],
    plan: 'burst-in-another-queue.plan',
  },
  'resumption-charged': {
    bug: 'a task pays its cost again at every resumption',
    patch: { find: 'return hasPaid ? Object.fromEntries', replace: 'return false ? Object.fromEntries' },
    plan: 'resumption-pays-nothing.plan',
    rules: ['stalled'],
  },

  // Breakers, batch handlers and limits on steps
  'outage-uses-retry': {
    bug: 'the failures that open a circuit breaker use a retry',
    patch: {
      find: 'if (spares === undefined) return true;',
      replace: 'if (spares === undefined) return guard.isProbe;',
    },
    rules: ['breaker-retry'],
    profile: 'breaker',
  },
  'part-of-bundle-runs': {
    bug: 'a worker starts the tasks of a bundle as they arrive, so that one token and one slot pay for several calls',
    patch: { find: 'if (seen.size < size || preparing.size > 0) return;', replace: '' },
    rules: ['bundle-limit'],
    profile: 'bundles',
  },
  'abandoned-step-not-counted': {
    bug: 'a step that has timed out frees its room although it still runs',
    patch: { find: 'if (!hasBegun) permit.release();', replace: 'permit.release();' },
    profile: 'steps',
    rules: ['step-concurrency'],
  },

  // Calls of the SDK, and deduplication
  'repeated-retry': {
    bug: 'retry() starts two runs after a lost reply',
    patch: remove('for (const { run } of writes) guard.inDoubt.set(run.taskId, run);'),
    profile: 'reruns',
    rules: ['retry'],
  },
  'superseded-turn-is-retried': {
    bug: 'a turn is retried after a later turn has built on its failure',
    patch: { find: 'isLatestOnly(unique) && holder?.taskId !== taskId', replace: 'false' },
    rules: ['turn-superseded'],
    profile: 'unique-batches',
  },

  // Cancellation and shutdown
  'late-child-escapes': {
    bug: 'a child that is submitted after the cancellation of its parent is not cancelled',
    patch: remove('this.check(parent);'),
    plan: 'child-after-cancel.plan',
    rules: ['cancel-late'],
  },
  'replaced-retry-skips-clean-up': {
    bug: 'a submit ends the manual retry of a durable task without its clean-up',
    patch: remove(' && holder.hasJournal !== true'),
    plan: 'replaced-retry.plan',
    rules: ['clean-up'],
  },
  'stop-not-recorded': {
    bug: 'a task that is assigned to a worker as it stops is reported as lost',
    patch: { find: 'await this.#session?.leave();', replace: 'this.#session?.end();' },
    profile: 'stops',
    rules: ['graceful-stop'],
  },

  // Replay
  'clean-up-passed': {
    bug: 'an automatic retry continues without the steps of a catch block',
    patch: { find: "if (call.kind !== 'signal' && call.after", replace: "if (call.kind === 'child' && call.after" },
    rules: ['work-skipped'],
    plan: 'compensation.plan',
  },
  'interrupted-step-recorded': {
    bug: 'a drain records the partial result of a step',
    patch: { find: "stopError !== undefined || end.kind === 'abandoned'", replace: "end.kind === 'abandoned'" },
    rules: ['interrupted-step-recorded'],
    plan: 'step-records.plan',
  },

  // Signals and suspension
  'signal-not-deleted': {
    bug: 'a signal is consumed twice',
    patch: { find: "[{ op: 'delete', path: consumed.path }]", replace: '[]' },
    profile: 'durable',
    rules: ['signal-once'],
  },
  'loser-consumes-signal': {
    bug: 'a wait that has lost a race consumes the next signal',
    patch: { find: 'request.keepOpen === true ? undefined : promise;', replace: 'undefined;' },
    plan: 'answers.plan',
    rules: ['lost-race'],
  },
  'parent-blocks-child': {
    bug: 'a parent lingers although it holds the place that its child needs',
    patch: { find: 'if (isBlocking === true &&', replace: 'if (false &&' },
    plan: 'answers.plan',
    rules: ['suspended-late'],
  },

  // Undo and retry
  'undone-result-kept': {
    bug: 'a manual retry builds on a step that was undone',
    patch: { find: 'isFailure(call) || isUndone(call)) return again;', replace: 'isFailure(call)) return again;' },
    rules: ['undone-result'],
    plan: 'compensation.plan',
  },
  'caught-child-not-repeated': {
    bug: 'a retry with repeatCaught does not repeat a caught child',
    patch: { find: 'repeatCaught === true ? 0 : Math.max', replace: 'false ? 0 : Math.max' },
    plan: 'repeat-caught.plan',
    rules: ['child-not-retried'],
  },

  // The ledger
  'retry-never-refused': {
    bug: 'a retry discards a refund that is in place, and ships',
    patch: { find: 'const own = blocking.length === 0 ?', replace: 'const own = true ?' },
    rules: ['shipped-unpaid', 'charged-twice'],
    profile: 'ledger',
  },
  'commit-ignored': {
    bug: 'a later failure refunds a payment that was committed',
    patch: { find: "<= committed ? 'committed' : 'due'", replace: "<= committed ? 'due' : 'due'" },
    rules: ['refunded-after-commit'],
    profile: 'ledger',
  },

  // Workflows
  'allowed-failure-repeated': {
    bug: 'the retry of a workflow repeats a step whose failure was allowed, and every step after it',
    patch: { find: '...(staysFailed ?', replace: '...(false ?' },
    plan: 'allowed-failure-kept.plan',
    rules: ['workflow'],
  },

  // Deployments
  'old-code-takes-new-branch': {
    bug: 'a task that has taken the new branch of a change also runs the old one on a worker that is not replaced yet',
    patch: { find: '(after <= last ? this.#changes : this.#optional).add(', replace: 'void (' },
    rules: ['change-mixed'],
    plan: 'mixed-code.plan',
  },
  'pin-ignored': {
    bug: 'a task of a pinned handler resumes on a new release',
    patch: { find: 'if (pinnedHandlers === undefined ||', replace: 'if (true ||' },
    rules: ['pin'],
    plan: 'pinned-releases.plan',
  },

  // Streams, events and the outbox
  'chunks-after-lost-reply': {
    bug: 'chunks are stored again after a lost reply',
    patch: { find: 'if (isNext && sent', replace: 'if (false && sent' },
    rules: ['stream-twice', 'stream-order'],
    plan: 'streams.plan',
  },
  'emit-repeated-by-retry': {
    bug: 'the retry of a task emits its event again',
    patch: remove('mark: request.mark,'),
    rules: ['event-once'],
    profile: 'events',
  },
  'outbox-overtakes-held-rows': {
    bug: 'a row passes an earlier row with its serial key, which waits for a full queue',
    patch: remove('?? this.#lanes.findPredecessor(row, this.#own)'),
    rules: ['outbox-order', 'outbox-refused'],
    profile: 'outbox',
  },
};
