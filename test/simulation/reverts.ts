import type { Patch } from './bundle.ts';
import type { ProfileName } from './profiles.ts';

/** A fixed bug, and the source patches that bring it back. */
export type Revert = {
  /** What goes wrong without the fix. */
  readonly bug: string;
  readonly patches: readonly Patch[];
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

/** Repeats a completion after a lost reply without checking its attempt first. That check would hide several older bugs. */
const REPEAT_BLINDLY: Patch = { find: 'if (doubtful.length > 0) await', replace: 'if (false) await' };

/** After a reconnect, also reads the assignments whose completions are still being written. */
const READ_WHILE_COMPLETING: Patch = {
  find: "if (phase !== 'open') { if (there.delete(taskId)) this.#deferred.add(taskId); }",
  replace: "if (phase !== 'open') continue;",
};

/** Sends 60 records per request and nine requests per read, whatever their size. */
const READS_BY_COUNT: readonly Patch[] = [
  { find: 'const REPLY_BYTES = 128 * 1024;', replace: 'const REPLY_BYTES = 1e12;' },
  { find: 'const REPLY_BYTES_MAX = 256 * 1024;', replace: 'const REPLY_BYTES_MAX = 1e9;' },
  { find: 'return this.#bytes < WINDOW_BYTES && this.#requests < REQUESTS_MAX;', replace: 'return true;' },
];

const SKIP_RECORDED_STEPS: Patch = {
  find: "if (call.kind !== 'signal' && call.after",
  replace: "if (call.kind === 'child' && call.after",
};

const IGNORE_REPEAT_CAUGHT: Patch = { find: 'repeatCaught === true ? 0 : Math.max', replace: 'false ? 0 : Math.max' };

/** `npm run sim -- tasks --revert NAME` runs the simulator with one of these; `reverts.test.ts` runs all. */
export const REVERTS: Readonly<Record<string, Revert>> = {
  'probe-forgotten': {
    bug: 'a new primary starts a second probe beside the one in flight',
    patches: [{ find: 'if (!isRunning) return;', replace: 'return;' }],
    rules: ['breaker-hold'],
    profile: 'breaker-failover',
  },
  'outage-uses-retry': {
    bug: 'the failures that open a circuit breaker use a retry',
    patches: [
      { find: 'if (spares === undefined) return true;', replace: 'if (spares === undefined) return guard.isProbe;' },
    ],
    rules: ['breaker-retry'],
    profile: 'breaker',
  },
  'poison-always-probes': {
    bug: 'a task that always fails keeps a circuit breaker open',
    patches: [{ find: 'return this.breakers.findYield(task);', replace: 'return undefined;' }],
    rules: ['breaker-poison'],
    profile: 'breaker',
  },
  'grant-ignores-settings': {
    bug: 'a submit assigns its task after a pause that the primary has yet to see',
    patches: [remove("{ op: 'check', path: configRevisionPath(layout.root), version: grant.configVersion },")],
    rules: ['grant-gated'],
    profile: 'grants',
  },
  'grant-outlives-revocation': {
    bug: 'a submit uses a grant that the primary has just revoked',
    patches: [remove("{ op: 'check', path: layout.slotGrant, version },")],
    rules: ['grant-forged'],
    profile: 'grants',
  },
  'granted-task-seen-waiting': {
    bug: 'the primary assigns a task between the events of its creation and of its granted assignment',
    patches: [
      {
        find: 'if (task.page !== undefined) parts.push(',
        replace: 'parts.push(...parts.splice(checks.length, 1)); if (task.page !== undefined) parts.push(',
      },
    ],
    rules: ['one-assignment'],
    profile: 'grants',
  },
  'granted-child-of-cancelled': {
    bug: 'a cancelled parent keeps starting children while the primary lags',
    patches: [{ find: "this.#state = 'ruled_out';", replace: '' }],
    rules: ['grant-cancelled'],
    plan: 'granted-child-of-cancelled.plan',
  },
  'retry-never-refused': {
    bug: 'a retry discards a refund that is in place, and ships',
    patches: [{ find: 'const own = blocking.length === 0 ?', replace: 'const own = true ?' }],
    rules: ['shipped-unpaid', 'charged-twice'],
    profile: 'ledger',
  },
  'failed-step-not-undone': {
    bug: 'a handler pays by other means while a charge that has failed is still in place',
    patches: [{ find: 'if (entry.undoable !== true) return undefined;', replace: 'return undefined;' }],
    rules: ['charged-twice'],
    profile: 'ledger',
  },
  'failed-task-not-undone': {
    bug: 'a workflow does the same',
    patches: [{ find: 'const undo = await this.#undos.runEarly(name, item);', replace: 'const undo = undefined;' }],
    rules: ['charged-twice'],
    profile: 'ledger',
  },
  'replay-skips-work': {
    bug: 'a renamed step charges again, and fixed code skips a refund',
    patches: [SKIP_RECORDED_STEPS],
    rules: ['charged-twice', 'shipped-unpaid'],
    profile: 'ledger',
  },
  'undone-step-keeps-key': {
    bug: 'the provider takes the charge after a refund for a repetition',
    patches: [{ find: 'const again = isUndone(call) || (follows', replace: 'const again = (follows' }],
    rules: ['shipped-unpaid'],
    profile: 'ledger',
  },
  'open-undo-gets-new-key': {
    bug: 'a retry repeats a refund that has lost its reply, with another key',
    patches: [
      {
        find: "({ ...undo, state: 'pending' }) as const",
        replace: "({ ...undo, state: 'pending', generation: retryRun + 100 })",
      },
    ],
    rules: ['refunded-twice'],
    profile: 'ledger',
  },
  'commit-ignored': {
    bug: 'a later failure refunds a payment that was committed',
    patches: [{ find: "<= committed ? 'committed' : 'due'", replace: "<= committed ? 'due' : 'due'" }],
    rules: ['refunded-after-commit'],
    profile: 'ledger',
  },
  'run-at-slips': {
    bug: 'a task starts later than its runAt, by the time that its submit took',
    patches: [{ find: '(isAbsolute ? submittedAt : from)', replace: 'from' }],
    rules: ['stalled'],
    plan: 'run-at-during-outage.plan',
  },
  'rewritten-spec-is-kept': {
    bug: 'a master keeps the old due time of a task that was started while it was disconnected',
    patches: [remove('this.missedWrites(own);')],
    rules: ['progress'],
    plan: 'changes-during-disconnection.plan',
  },
  'signal-during-disconnection': {
    bug: 'a task keeps waiting for a signal that was sent while the master was disconnected',
    patches: [{ find: "'retries', 'signals'] as const;", replace: "'retries'] as const;" }],
    rules: ['progress'],
    plan: 'changes-during-disconnection.plan',
  },
  'turn-ignores-retry': {
    bug: 'a turn is accepted although the latest turn was retried after its submitter had read it',
    patches: [{ find: '(finishedAt ?? Number(at)) === Number(at)', replace: 'true' }],
    rules: ['turn-missed'],
    profile: 'unique-batches',
  },
  'superseded-turn-is-retried': {
    bug: 'a turn is retried after a later turn has built on its failure',
    patches: [{ find: 'isLatestOnly(unique) && holder?.taskId !== taskId', replace: 'false' }],
    rules: ['turn-superseded'],
    profile: 'unique-batches',
  },
  'part-of-bundle-runs': {
    bug: 'a worker starts the tasks of a bundle as they arrive, so that one token and one slot pay for several calls',
    patches: [{ find: 'if (seen.size < size || preparing.size > 0) return;', replace: '' }],
    rules: ['bundle-limit'],
    profile: 'bundles',
  },
  'late-task-leaves-bundle': {
    bug: 'a worker hands back the tasks of a rate-limited bundle that arrive late, and runs the others',
    patches: [
      {
        find: '!this.bundles.lacksOthers(active) && this.#isLate(active, assignment.ctime)) return this.#handBackLate(active);',
        replace: 'this.#isLate(active, assignment.ctime)) return this.#held.handBackOne(active);',
      },
    ],
    rules: ['bundle-part'],
    plan: 'late-bundle.plan',
  },
  'outbox-without-receipts': {
    bug: 'a new relay submits the rows that its predecessor had submitted, but not deleted',
    patches: [
      { find: 'async begin(): Promise<void> { await this.#settle();', replace: 'async begin(): Promise<void> {' },
    ],
    rules: ['outbox-once'],
    profile: 'outbox',
  },
  'emit-to-stale-subscribers': {
    bug: 'an emit uses the subscribers that its process has read earlier',
    patches: [
      {
        find: 'path: this.#toRevisionPath(name, revision), version: 0',
        replace: 'path: this.#layout.event(name), version: -1',
      },
    ],
    rules: ['event-subscribers'],
    profile: 'events',
  },
  'emit-repeated-by-retry': {
    bug: 'the retry of a task emits its event again',
    patches: [remove('mark: request.mark,')],
    rules: ['event-once'],
    profile: 'events',
  },
  'outbox-overtakes-held-rows': {
    bug: 'a row passes an earlier row with its serial key, which waits for a full queue',
    patches: [remove('?? this.#lanes.findPredecessor(row, this.#own)')],
    rules: ['outbox-order', 'outbox-refused'],
    profile: 'outbox',
  },
  'reads-bounded-by-count': {
    bug: 'a new task waits behind the payloads that a new primary has requested',
    patches: READS_BY_COUNT,
    rules: ['held-up'],
    plan: 'large-backlog-on-slow-links.plan',
  },
  'old-code-takes-new-branch': {
    bug: 'a task that has taken the new branch of a change also runs the old one on a worker that is not replaced yet',
    patches: [{ find: '(after <= last ? this.#changes : this.#optional).add(', replace: 'void (' }],
    rules: ['change-mixed'],
    plan: 'mixed-code.plan',
  },
  'drain-parks-held-task': {
    bug: 'a worker that drains while it holds a task whose branch it lacks suspends that task for a year',
    patches: [
      {
        find: "this.#finish({ kind: 'suspended', conditions: { until } });",
        replace: "this.#finish({ kind: 'suspended', conditions: {} });",
      },
      { find: 'return canWake ? wake', replace: 'return true ? wake' },
    ],
    rules: ['progress'],
    plan: 'mixed-code-drain.plan',
  },
  'heartbeat-behind-replies': {
    bug: 'a client drops a connection that delivers data, because its ping is answered only after that data',
    patches: [
      ...READS_BY_COUNT,
      { find: 'Math.max(deadline, receivedAt + timeoutMs * OVERDUE_SHARE)', replace: 'deadline' },
    ],
    rules: ['link-starved'],
    plan: 'large-backlog-on-slow-links.plan',
  },
  'debounce-waits-for-backlog': {
    bug: 'a debounced task waits until a new primary has read the tasks of all queues',
    patches: [remove('|| this.#knowsDebouncedPredecessors(task, key)')],
    rules: ['held-up'],
    plan: 'large-backlog-on-slow-links.plan',
  },
  'step-without-reset': {
    bug: 'the chunks of a failed try of a step stay valid',
    patches: [remove('attempt.streams?.beginStep(name);')],
    rules: ['stream-void'],
    plan: 'streams.plan',
  },
  'result-before-chunks': {
    bug: 'a task succeeds without its last chunks',
    patches: [{ find: 'this.complete(toResult(value))', replace: 'this.end(toResult(value))' }],
    rules: ['stream-lost', 'state-stale'],
    plan: 'streams.plan',
  },
  'chunks-after-lost-reply': {
    bug: 'chunks are stored again after a lost reply',
    patches: [{ find: 'if (isNext && sent', replace: 'if (false && sent' }],
    rules: ['stream-twice', 'stream-order'],
    plan: 'streams.plan',
  },
  'replayed-state': {
    bug: 'a replay publishes an old state',
    patches: [{ find: 'next.outcome - last.outcome || next.write - last.write', replace: '1' }],
    rules: ['state-stale'],
    plan: 'streams.plan',
  },
  'replayed-state-after-retry': {
    bug: 'the replay of a manual retry publishes an old state',
    patches: [{ find: 'last.isKept === true && !isNew', replace: 'false' }],
    rules: ['state-stale'],
    plan: 'step-records.plan',
  },
  'interrupted-step-recorded': {
    bug: 'a drain records the partial result of a step',
    patches: [{ find: "stopError !== undefined || end.kind === 'abandoned'", replace: "end.kind === 'abandoned'" }],
    rules: ['interrupted-step-recorded'],
    plan: 'step-records.plan',
  },
  'undo-not-run': {
    bug: 'a task ends without undoing its steps',
    patches: [
      { find: 'if (listEntriesToUndo(entries).length === 0 && !entries.some(isFailedUndo)) return', replace: 'return' },
    ],
    rules: ['undo-missed'],
    plan: 'compensation.plan',
  },
  'failed-undo-hidden': {
    bug: 'a parent hides the failed undo in a child that it has awaited',
    patches: [{ find: 'withFailedUndos(failure.error, entries)', replace: 'failure.error' }],
    rules: ['undo-missed'],
    plan: 'failed-undo-in-child.plan',
  },
  'undone-result-kept': {
    bug: 'a manual retry builds on a step that was undone',
    patches: [{ find: 'isFailure(call) || isUndone(call)) return again;', replace: 'isFailure(call)) return again;' }],
    rules: ['undone-result'],
    plan: 'compensation.plan',
  },
  'clean-up-passed': {
    bug: 'an automatic retry goes on without the steps of a catch block',
    patches: [SKIP_RECORDED_STEPS],
    rules: ['work-skipped'],
    plan: 'compensation.plan',
  },
  'journal-not-loaded': {
    bug: 'a resumed handler runs its recorded steps again',
    // Waits stay recorded, or no task with a long one would ever finish.
    patches: [
      {
        find: 'value: { ...origin, entries, run,',
        replace:
          "value: { ...origin, entries: entries.filter(({ kind, state }) => kind !== 'step' || state !== 'succeeded'), run,",
      },
    ],
    profile: 'durable',
    rules: ['step-repeated'],
  },
  'timeout-includes-load': {
    bug: 'a durable task times out while a slow coordinator delays its journal',
    patches: [{ find: 'if (!isDurable(handler)) attempt.startTimeout();', replace: 'attempt.startTimeout();' }],
    plan: 'timeout-during-load.plan',
    rules: ['outcome'],
  },
  'late-child-escapes': {
    bug: 'a child that is submitted after the cancellation of its parent is not cancelled',
    patches: [remove('this.check(parent);')],
    plan: 'child-after-cancel.plan',
    rules: ['cancel-late'],
  },
  'stop-not-recorded': {
    bug: 'a task that is assigned to a worker as it stops is reported as lost',
    patches: [{ find: 'await this.#session?.leave();', replace: 'this.#session?.end();' }],
    profile: 'stops',
    rules: ['graceful-stop'],
  },
  'signal-not-deleted': {
    bug: 'a signal is consumed twice',
    patches: [{ find: "[{ op: 'delete', path: consumed.path }]", replace: '[]' }],
    profile: 'durable',
    rules: ['signal-once'],
  },
  'second-answer-accepted': {
    bug: 'a wait accepts a second answer before its worker has recorded the first',
    patches: [
      { find: 'isOver || isTaken(entry.name)) return', replace: 'isOver) return' },
      {
        find: "entry.state !== 'pending' || isTaken(entry.name)",
        replace: "entry.state !== 'pending'",
      },
      {
        find: 'toAnswerName(hashEntryName(znode.entry.name), signal.name)',
        replace: "toAnswerName(hashEntryName(znode.entry.name), signal.name) + '~' + Math.floor(Math.random() * 1e9)",
      },
    ],
    plan: 'answers.plan',
    rules: ['answer'],
  },
  'loser-consumes-signal': {
    bug: 'a wait that has lost a race consumes the next signal',
    patches: [{ find: 'request.keepOpen === true ? undefined : promise;', replace: 'undefined;' }],
    plan: 'answers.plan',
    rules: ['lost-race'],
  },
  'parent-blocks-child': {
    bug: 'a parent lingers although it holds the place that its child needs',
    patches: [{ find: 'if (isBlocking === true &&', replace: 'if (false &&' }],
    plan: 'answers.plan',
    rules: ['suspended-late'],
  },
  'replaced-retry-skips-clean-up': {
    bug: 'a submit ends the manual retry of a durable task without its clean-up',
    patches: [remove(' && holder.hasJournal !== true')],
    plan: 'replaced-retry.plan',
    rules: ['clean-up'],
  },
  'suspended-task-skips-clean-up': {
    bug: 'the primary ends a cancelled suspended task itself',
    patches: [{ find: 'return hasJournal || pending', replace: 'return pending' }],
    profile: 'clean-up',
    rules: ['clean-up'],
  },
  'start-during-unanswered-write': {
    bug: 'a worker starts the next attempt while its write for the last one is unanswered',
    patches: [REPEAT_BLINDLY, { find: 'return this.#unanswered.has(taskId);', replace: 'return false;' }],
    profile: 'retry-storm',
    rules: ['progress', 'overlap', 'fence'],
  },
  'assignments-in-flight-hold-nothing': {
    bug: 'the primary hands out resources again while their assignment is being written',
    patches: [remove('this.#ledger.add(task);')],
    profile: 'resources',
    rules: ['oversubscribed'],
  },
  'oldest-tenant-first': {
    bug: 'a tenant with a backlog takes every slot',
    patches: [{ find: 'if (standing === other.standing || ', replace: 'if (true || ' }],
    profile: 'tenants',
    rules: ['fair-share'],
  },
  'oldest-queue-first': {
    bug: 'a burst in one queue takes every slot of its workers',
    patches: [remove(' || compareUsage(a, b)')],
    rules: ['held-up'],
    plan: 'burst-in-another-queue.plan',
  },
  'usage-forgotten': {
    bug: 'a new primary ignores the stored usage of a rate limit',
    patches: [remove('if (usage !== undefined) gate.restore(id, usage, now);')],
    profile: 'failover',
    rules: ['rate-limit'],
  },
  'holds-forgotten': {
    bug: 'a new primary ignores the holds of keys',
    patches: [remove('for (const hold of found) holds.add(hold);')],
    plan: 'hold-in-new-term.plan',
    rules: ['hold'],
  },
  'deferral-uses-retry': {
    bug: 'a deferral counts as a failure',
    patches: [{ find: 'return request.useRetry ? delayed : toDeferral(delayed);', replace: 'return delayed;' }],
    profile: 'holds',
    rules: ['deferral'],
  },
  'priority-ignored': {
    bug: 'an urgent task waits behind the backlog',
    patches: [remove('this.priority = spec.priority;')],
    profile: 'tenants',
    rules: ['priority'],
  },
  'failure-in-batch-written-twice': {
    bug: 'a failure in a batch is written again after a lost reply, over the record of a later attempt',
    patches: [REPEAT_BLINDLY, remove("&& first.form === 'create'")],
    profile: 'batches',
    rules: ['finished-once'],
  },
  'batch-keeps-markers': {
    bug: 'a batch leaves the never-assigned markers, so a running unique task is replaced',
    patches: [
      {
        find: "if (unstarted !== undefined) parts.push({ op: 'delete'",
        replace: "if (false) parts.push({ op: 'delete'",
      },
    ],
    profile: 'unique-batches',
    rules: ['finished-once'],
  },
  'short-connections': {
    bug: 'a worker whose connections keep breaking never gets a write of several completions through',
    patches: [
      REPEAT_BLINDLY,
      READ_WHILE_COMPLETING,
      { find: 'Math.ceil(batch.length / 2);', replace: 'Math.max(8, Math.ceil(batch.length / 2));' },
    ],
    profile: 'flapping',
    rules: ['progress'],
  },
  'move-while-disconnected': {
    bug: 'the primary keeps a cached spec of a task that was moved while it was disconnected',
    patches: [remove('options.specs.forget();')],
    profile: 'outage',
    rules: ['progress'],
  },
  'retry-during-clean-up': {
    bug: 'retry() answers task_not_finished when the primary deletes the records of the last run at the same time',
    patches: [
      {
        find: 'if (conflicts.get(taskId) === CONFLICTS_MAX)',
        replace: "throw new TaskStoreError({ code: 'task_not_finished', taskId }); if (false)",
      },
    ],
    profile: 'reruns',
    rules: ['retry-refused'],
  },
  'move-changes-child-ids': {
    bug: 'a parent that was moved while it was assigned submits its children again in its next attempt',
    patches: [{ find: 'redriven: runNumber(spec.version, spec.value),', replace: 'redriven: spec.version,' }],
    profile: 'restarts',
    rules: ['children'],
  },
  'cancelled-workflow-without-worker': {
    bug: 'a workflow that is cancelled while it has no worker ends without its clean-up step',
    patches: [remove('&& !needsCleanUp(view)')],
    profile: 'restarts',
    rules: ['workflow'],
  },
  'workflow-halt-not-saved': {
    bug: 'the next attempt of a failed workflow starts steps that the last one had skipped',
    patches: [remove('else if (entry.run === this.run) this.#halt = entry;')],
    profile: 'workflows',
    rules: ['workflow'],
  },
  'repeated-completion': {
    bug: 'a completion that is repeated after a lost reply ends a later attempt, or undoes a retry()',
    patches: [REPEAT_BLINDLY],
    profile: 'retry-storm',
    rules: ['finished-once'],
  },
  'repeated-retry': {
    bug: 'retry() starts two runs after a lost reply',
    patches: [remove('for (const { run } of writes) guard.inDoubt.set(run.taskId, run);')],
    profile: 'reruns',
    rules: ['retry'],
  },
  'cascade-lost-to-finish': {
    bug: 'an accepted cascade misses the children of a task that finishes first',
    patches: [{ find: 'return request?.cascade === true ? request : undefined;', replace: 'return undefined;' }],
    plan: 'cascade-meets-finish.plan',
    rules: ['cancel-late'],
  },
  'leftover-cancel-request': {
    bug: 'the cancel request of one run cancels the next',
    patches: [
      {
        find: "const LEFTOVERS = ['retry', 'cancel', 'checkpoint']",
        replace: "const LEFTOVERS = ['retry', 'checkpoint']",
      },
    ],
    profile: 'slow-primary',
    rules: ['cancel'],
  },
  'order-not-kept': {
    bug: 'a later task passes one with keepOrder during its backoff',
    patches: [{ find: 'return keepOrder === true ? keys.filter(', replace: 'return false ? keys.filter(' }],
    rules: ['keep-order'],
    plan: 'keep-order.plan',
  },
  'key-of-handler': {
    bug: 'tasks that are submitted by name overlap, although their handler has a serial key',
    patches: [{ find: 'if (this.isEmpty) return undefined;', replace: 'if (true) return undefined;' }],
    rules: ['serial-overlap'],
    plan: 'key-of-handler.plan',
  },
  'key-after-timeout': {
    bug: 'a handler that ignores its timeout runs beside the next task of its serial key',
    patches: [{ find: 'code !== undefined && spec.holdsLimits &&', replace: 'false &&' }],
    rules: ['overlap'],
    plan: 'key-after-timeout.plan',
  },
  'once-of-handler': {
    bug: 'a task that is submitted by name runs again after a crash, although its handler has the default once',
    patches: [{ find: 'if (onceHandlers === undefined ||', replace: 'if (true ||' }],
    rules: ['at-most-once'],
    plan: 'once-of-handler.plan',
  },
  'pin-ignored': {
    bug: 'a task of a pinned handler resumes on a new release',
    patches: [{ find: 'if (pinnedHandlers === undefined ||', replace: 'if (true ||' }],
    rules: ['pin'],
    plan: 'pinned-releases.plan',
  },
  'serial-order': {
    bug: 'tasks of a serial key start out of order',
    patches: [
      { find: 'position: spec.position ?? 0', replace: 'position: 0' },
      { find: 'zxid: czxid,', replace: 'zxid: 0,' },
    ],
    profile: 'restarts',
    rules: ['serial-order'],
  },
  'wait-for-deleted-task': {
    bug: 'finished() waits for ever for a task that retention has deleted',
    patches: [remove('this.#monitor.start();')],
    profile: 'retention',
    rules: ['call-hangs'],
  },
  'cancelled-workflow-new-term': {
    bug: 'a new primary ends a cancelled workflow before it has read that the task is a workflow',
    patches: [{ find: 'await this.#excludeBegunWorkflows(candidates)', replace: 'candidates' }],
    profile: 'restarts',
    rules: ['workflow'],
  },
  'retry-overtakes-force': {
    bug: 'a retry right after a forced cancellation leaves the old steps running beside the new ones',
    patches: [{ find: 'hasChildren ? toPrepareRequest', replace: 'write.fresh ? toPrepareRequest' }],
    plan: 'retry-after-force.plan',
    rules: ['workflow'],
  },
  'refused-step-forgotten': {
    bug: 'a replay forgets that the submit of a step was refused, and the workflow succeeds without it',
    patches: [
      { find: "entry.kind === 'failure' && entry.run === this.record.run", replace: 'false' },
      remove("if (this.isHalted) return this.#fail({ code: 'step_failed', message: HALTED_MESSAGE });"),
    ],
    plan: 'refused-step-replayed.plan',
    rules: ['workflow'],
  },
  'step-outlives-attempt': {
    bug: 'a step whose upload outlasts its cancelled workflow is submitted during the retry, and runs twice',
    patches: [remove('if (abandoned !== undefined) Object.assign(own, { abandoned });')],
    plan: 'step-after-force.plan',
    rules: ['workflow'],
  },
  'workflow-handed-back': {
    bug: 'a draining worker hands back a running workflow, which is then cancelled like a task that never started',
    patches: [
      {
        find: "for (const spec of this.#running.keys()) this.abort(spec, 'draining'); return [];",
        replace: 'return [...this.#running.keys()].filter((spec) => this.#remove(spec));',
      },
      remove('if (this.#durable.hasRun(active)) return this.finish(active, toSuspension({ until: 0 }));'),
    ],
    profile: 'restarts',
    rules: ['workflow'],
  },
  'undone-step-kept': {
    bug: 'the retry of a workflow keeps the result of a step that has been undone',
    patches: [{ find: 'return readSubmitRun(undo) + 1;', replace: 'return this.since(key);' }],
    profile: 'graphs',
    rules: ['workflow'],
  },
  'skipped-undo-forgotten': {
    bug: 'a retry starts a nested workflow over whose undo steps a forced cancellation has skipped',
    patches: [{ find: 'const notUndone = force ? []', replace: 'const notUndone = true ? []' }],
    rules: ['workflow'],
    plan: 'retry-past-open-undo.plan',
  },
  'approval-kept-after-undo': {
    bug: 'the retry of a workflow keeps the signal that approved the result of an undone step',
    patches: [{ find: "discarded.has(name) && (kind === 'sleep' || kind === 'signal')", replace: 'false' }],
    plan: 'approval-after-undo.plan',
    rules: ['workflow'],
  },
  'stop-lost-with-expired-retry': {
    bug: 'after a retry has expired while a cancelled child was stopping, the next one neither awaits nor retries that child',
    patches: [{ find: "status?.attempts !== 0 || status.outcome === 'lost'", replace: 'true' }],
    plan: 'retry-expires-while-child-stops.plan',
    rules: ['call-late', 'child-not-retried'],
  },
  'skip-not-passed': {
    bug: 'in version 3, the steps after a skipped step still run',
    patches: [remove('if (hasBranching(this.#workflow)) return this.#findUntakenBranch(step, outcomes);')],
    profile: 'graphs',
    rules: ['workflow'],
  },
  'allowed-failure-repeated': {
    bug: 'the retry of a workflow repeats a step whose failure was allowed, and every step after it',
    patches: [{ find: '...(staysFailed ?', replace: '...(false ?' }],
    plan: 'allowed-failure-kept.plan',
    rules: ['workflow'],
  },
  'tokens-not-reserved': {
    bug: 'tasks of lower priority take, in turn, the tokens of the two rate limits that a task needs together',
    patches: [{ find: 'if (task.setbacks < SETBACKS_MIN) return;', replace: 'return;' }],
    plan: 'two-rate-limits.plan',
    rules: ['starvation'],
  },
  'steps-not-counted': {
    bug: 'running steps do not count towards the concurrency limits of their keys',
    patches: [remove('this.#options.gates.concurrency.countSteps(taskId, listUsedKeys(steps, own));')],
    profile: 'steps',
    rules: ['step-concurrency'],
  },
  'permits-not-restored': {
    bug: 'a new primary does not count the steps that an earlier one has granted',
    patches: [remove('for (const path of await this.#store.list()) this.#unread.add(path);')],
    profile: 'steps-failover',
    rules: ['step-concurrency'],
  },
  'abandoned-step-not-counted': {
    bug: 'a step that has timed out frees its room although it still runs',
    patches: [{ find: 'if (!hasBegun) permit.release();', replace: 'permit.release();' }],
    profile: 'steps',
    rules: ['step-concurrency'],
  },
  'offered-tokens-not-taken': {
    bug: 'the tokens that were kept for a suspended task are returned when its step is granted',
    patches: [
      {
        find: 'this.#grant(step, step.room.charges);',
        replace: '{ this.#withdrawOffer(step); this.#grant(step, []); }',
      },
    ],
    profile: 'steps',
    rules: ['rate-limit'],
  },
  'recorded-step-charged': {
    bug: 'a replay pays again for a step that is recorded',
    patches: [
      {
        find: 'const isNew = recorded?.after === undefined;',
        replace: `if (recorded?.state === 'succeeded' && request.options?.keys) {
          const limits = { step: name, keys: request.options.keys, cost: {} };
          (await replay.admission.acquire(limits, replay.over.signal))?.release();
        }
        const isNew = recorded?.after === undefined;`,
      },
    ],
    profile: 'steps',
    rules: ['step-charged-twice'],
  },
  'failed-step-keeps-permit': {
    bug: 'a step that throws keeps its room until its attempt ends',
    patches: [
      {
        find: 'hold = this.#findHold(error);',
        replace: 'hold = this.#findHold(error); if (!hold) permit.release = () => {};',
      },
    ],
    profile: 'steps',
    rules: ['permit-leaked'],
  },
  'suspended-step-gets-no-offer': {
    bug: 'a task is only woken when its step has room, and later steps take that room before it has resumed',
    patches: [{ find: 'this.#startOffer(owner, isHopeless ? 0 : undefined);', replace: 'owner.getsNoOffers = true;' }],
    profile: 'steps',
    rules: ['step-starved'],
  },
  'step-holds-no-key': {
    bug: 'RetryAfter in a step does not hold the keys of that step',
    patches: [{ find: 'hold === undefined ? [] : this.#toHolds', replace: 'true ? [] : this.#toHolds' }],
    profile: 'steps',
    rules: ['step-held'],
  },
  'resumption-charged': {
    bug: 'a task pays its cost again at every resumption',
    patches: [{ find: 'return hasPaid ? Object.fromEntries', replace: 'return false ? Object.fromEntries' }],
    plan: 'resumption-pays-nothing.plan',
    rules: ['stalled'],
  },
  'caught-step-not-repeated': {
    bug: 'no retry repeats a caught step without repeating the later ones',
    patches: [IGNORE_REPEAT_CAUGHT],
    plan: 'repeat-caught.plan',
    rules: ['step-policy', 'step-error'],
  },
  'caught-child-not-repeated': {
    bug: 'the same for a child',
    patches: [IGNORE_REPEAT_CAUGHT],
    plan: 'repeat-caught.plan',
    rules: ['child-not-retried'],
  },
  'step-overtakes-entries': {
    bug: 'a step runs while the end of a step before it still waits in the slow submit of another',
    patches: [
      { find: 'if (this.#inFlight !== undefined) {', replace: 'if (false) {' },
      remove('this.#carried = [...entries];'),
    ],
    plan: 'skip-behind-slow-submit.plan',
    rules: ['workflow'],
  },
  'index-ignores-version': {
    bug: 'a task that was started while no master was connected stays in the delay index',
    patches: [remove('absorb(mzxid | 0);')],
    profile: 'far-tasks',
    rules: ['progress'],
  },
  'start-ends-with-session': {
    bug: 'a master exits if its session expires while it joins the election',
    patches: [{ find: "'session_over', 'throttled_op',", replace: "'throttled_op'," }],
    plan: 'expiry-during-start.plan',
    rules: ['startup'],
  },
};
