import { abortError, toFailure } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { decryptInputs } from '@reeve/attempts/values/decrypt-inputs';
import { messageOf } from '@reeve/base';
import type { NodeCipher } from '@reeve/sdk-core/encryption';
import type { AssignedTask } from '@reeve/task-store';
import {
  type Assignment,
  hasSerialKey,
  NOT_STARTED,
  type RecordResult,
  type TaskError,
  type TaskId,
} from '@reeve/tasks';
import { hasWrongKey } from '@reeve/tasks/encrypted';
import { type ActiveAssignment, isWorkflow, toActiveAssignment, validateAssignment } from './active-assignment.ts';
import { AssignmentWatcher } from './assignment-watcher.ts';
import { BundleGatherer } from './bundle-gatherer.ts';
import type { HeldAssignments } from './held-assignments.ts';
import { Lateness } from './lateness.ts';
import type { LeaseKeeper } from './lease-keeper.ts';
import { findPinError, isPinnedElsewhere } from './pinned-work.ts';
import type { SessionParts } from './session-options.ts';
import { findBatchError, findDefaultsError, fitsHandler, withHandlerDefaults } from './task-defaults.ts';

/** Assignments beyond this number are handed back at once. */
const ASSIGNMENTS_MAX = 20_000;
/** A missing key is logged at most this often, however many tasks wait for it. */
const KEY_WARNING_MS = 60_000;

interface AssignmentIntakeOptions extends SessionParts {
  readonly held: HeldAssignments;
  readonly lease: LeaseKeeper;
  readonly countSlots: () => number;
}

/** Acts on what the primary writes for a worker: starts or refuses each new assignment, and passes on cancellations. */
export class AssignmentIntake {
  readonly watcher: AssignmentWatcher;
  readonly bundles = new BundleGatherer((tasks) => this.#startBundle(tasks));
  readonly #options: AssignmentIntakeOptions;
  readonly #workerId: string;
  readonly #held: HeldAssignments;
  readonly #lateArrivals = new Lateness();
  #keyWarnedMs = Number.NEGATIVE_INFINITY;

  constructor(options: AssignmentIntakeOptions) {
    const { client, store, logger } = options;
    this.#options = options;
    this.#workerId = store.workerId;
    this.#held = options.held;
    this.watcher = new AssignmentWatcher({
      client,
      store,
      logger,
      events: {
        assigned: (task) => this.#onAssigned(task),
        changed: (taskId, assignment) => this.#onChanged(taskId, assignment),
        gone: (taskId) => this.#held.drop(taskId),
      },
    });
  }

  #onAssigned(task: AssignedTask): void {
    const { taskId, assignment } = task;
    if (assignment.kind === 'unreadable') return this.#rejectUnreadable(taskId, assignment.error.message);
    const previous = this.#held.all.get(taskId);
    if (assignment.kind !== 'found' || previous?.czxid === assignment.czxid) return;
    // If the task is unknown, its batch was dissolved before this worker read it, and the attempt has yet to start.
    const wasKnown = previous !== undefined || task.attempt === 'over';
    if (assignment.value.batch !== undefined && wasKnown) return this.#onBatchDissolved(taskId, assignment);
    if (this.#held.writer.has(taskId)) return this.watcher.defer(task);
    if (previous !== undefined) this.#held.drop(taskId);
    this.#options.registration.observeTime(assignment.ctime);
    const receiver = { workerId: this.#workerId, release: this.#options.origin.release };
    const active = toActiveAssignment(withHandlerDefaults(task, this.#options.pool), receiver, performance.now());
    this.#held.add(active);
    this.bundles.add(active);
    this.#options.lease.wake();
    if (this.#options.phase() !== 'accepting' || this.#held.all.size > ASSIGNMENTS_MAX)
      return this.#held.handBackOne(active);
    if (!this.bundles.lacksOthers(active) && this.#isLate(active, assignment.ctime)) return this.#handBackLate(active);
    // Its submitter knew no loads. In the pool's queue it could miss a free worker, or pass a task of higher priority.
    if (active.assignment.isGranted && this.#held.all.size > this.#options.countSlots())
      return this.#held.handBackOne(active);
    if (isPinnedElsewhere(task, receiver.release)) return this.#held.handBackOne(active);
    const { settings, pool } = this.#options;
    const error =
      validateAssignment(task, this.#workerId, settings.commands) ??
      findPinError(task, receiver.release, pool) ??
      findBatchError(task, pool) ??
      findDefaultsError(task, { handlers: pool.handlers, hasBegun: active.hasBegun });
    if (active.assignment.cancel === 'requested' && !this.#options.durable.needsCleanUp(active))
      this.#cancelUnstarted(active);
    else if (error !== undefined) this.#failUnstarted(active, error);
    else if (active.attemptSpec !== undefined) this.#findKey(active, active.attemptSpec, task);
  }

  #findKey(active: ActiveAssignment, spec: AttemptSpec, task: AssignedTask): void {
    const { settings, remote } = this.#options;
    const { encryptionKeyId: keyId } = spec;
    const { keyring } = settings;
    if (keyId === undefined) {
      const isRequired = remote === undefined ? keyring?.defaultKeyId !== undefined : remote.encryption === 'required';
      return isRequired ? this.#awaitKey(active, 'The task is not encrypted.') : this.#prepare(active, spec, task);
    }
    if (remote?.encryption !== undefined) return this.#prepare(active, spec, task);
    if (keyring === undefined) return this.#awaitKey(active, 'The worker has no encryption keys.');
    const cipher = keyring.peek(keyId);
    if (cipher !== undefined) return this.#prepare(active, spec, task, cipher);
    keyring.get(keyId).then(
      (found) => this.#continue(active, () => this.#prepare(active, spec, task, found)),
      (error: unknown) => this.#continue(active, () => this.#awaitKey(active, messageOf(error))),
    );
  }

  /** Continues after a wait during which neither the pool nor a transfer held the assignment. */
  #continue(active: ActiveAssignment, next: () => void): void {
    if (this.#held.all.get(active.taskId) !== active || active.phase !== 'open') return;
    if (this.#options.phase() !== 'accepting') this.#held.handBackOne(active);
    else if (active.assignment.cancel === 'requested' && !this.#options.durable.needsCleanUp(active))
      this.#cancelUnstarted(active);
    else next();
  }

  #awaitKey(active: ActiveAssignment, reason: string): void {
    this.#held.awaitKey(active);
    if (performance.now() - this.#keyWarnedMs < KEY_WARNING_MS) return;
    this.#keyWarnedMs = performance.now();
    const keyId = active.attemptSpec?.encryptionKeyId;
    this.#options.logger.warn(
      { event: 'encryption_key_missing', workerId: this.#workerId, taskId: active.taskId, keyId, reason },
      'cannot run a task without its encryption key; handing it back',
    );
  }

  /** A wrong key under the right id is a mistake of this worker, so the task waits as for a missing one. */
  #decryptAndStart(active: ActiveAssignment, spec: AttemptSpec, cipher: NodeCipher | undefined): void {
    try {
      if (cipher !== undefined) decryptInputs(spec, cipher);
    } catch (error) {
      return this.#awaitKey(active, messageOf(error));
    }
    this.#start(active, spec);
  }

  /** Downloads large values before the attempt takes a slot, and so before an at-most-once start is recorded. */
  #prepare(active: ActiveAssignment, spec: AttemptSpec, { spec: stored }: AssignedTask, cipher?: NodeCipher): void {
    const { pool } = this.#options;
    if (cipher && stored.kind === 'found' && hasWrongKey({ key: cipher.keyId, check: cipher.check }, stored.value))
      return this.#awaitKey(active, 'The worker has another key under this id.');
    if (!this.#options.values.needsLoad(spec) || pool.wasDelivered?.(spec) === true)
      return this.#decryptAndStart(active, spec, cipher);
    const isOrdered = stored.kind === 'found' && (hasSerialKey(stored.value) || stored.value.unique !== undefined);
    this.#options.transfers.download(active, {
      isCached: isWorkflow(active) || pool.handlers.isDurable(spec),
      mayDefer: !active.hasBegun && !isOrdered,
      toFinalError: async (error, signal) =>
        (await this.#options.nameSkippedUndos?.(active.taskId, error, signal)) ?? error,
      onEnd: (end) => {
        if (end.kind === 'fail') this.#endWithoutInput(active, end.error);
        else if (end.kind === 'start') this.#decryptAndStart(active, spec, cipher);
        else if (end.kind !== 'defer') this.#held.handBackOne(active);
        else
          this.#held.handBackOne(active, {
            ...NOT_STARTED,
            notBefore: Math.ceil(this.#options.registration.clock.now() + end.delayMs),
            lastError: end.error,
          });
      },
    });
  }

  #endWithoutInput(active: ActiveAssignment, error: TaskError): void {
    if (active.assignment.cancel !== 'requested') return this.#failUnstarted(active, error);
    const { code, message } = abortError('cancelled');
    this.#held.finish(
      active,
      toFailure({ ...error, code, message: `${message}; its clean-up could not run: ${error.message}` }),
    );
  }

  #start(active: ActiveAssignment, spec: AttemptSpec): void {
    const { pool } = this.#options;
    if (spec.bundleId !== undefined && pool.wasDelivered?.(spec) !== true) return this.bundles.ready(active);
    this.bundles.remove(active);
    pool.add(spec);
    if (active.phase === 'open' && active.assignment.cancel === 'requested') this.#cancel(active);
  }

  #startBundle(tasks: readonly ActiveAssignment[]): void {
    const { pool, phase } = this.#options;
    const specs: AttemptSpec[] = [];
    for (const active of tasks) {
      if (active.assignment.cancel === 'requested') this.#cancelUnstarted(active);
      else specs.push(active.attemptSpec as AttemptSpec);
    }
    if (phase() === 'accepting' && fitsHandler(specs, pool)) pool.addBundle(specs);
    else this.#held.handBack(specs);
  }

  /**
   * The primary has turned a task of a batch into an assignment of its own. A running attempt continues. If the attempt
   * has finished, its result is already written, and the assignment is handed back.
   */
  #onBatchDissolved(taskId: TaskId, assignment: Extract<RecordResult<Assignment>, { kind: 'found' }>): void {
    const active = this.#held.all.get(taskId);
    if (active === undefined || active.batch !== assignment.value.batch) return this.#held.writer.handBack([taskId]);
    active.batch = undefined;
    active.czxid = assignment.czxid;
    if (active.phase !== 'open') active.hasLeftoverAssignment = true;
    this.#onChanged(taskId, assignment);
  }

  #onChanged(taskId: TaskId, assignment: RecordResult<Assignment>): void {
    const active = this.#held.all.get(taskId);
    if (active?.phase !== 'open' || assignment.kind !== 'found' || assignment.czxid !== active.czxid) return;
    if (assignment.value.cancel !== 'requested' || active.attemptSpec === undefined) return;
    active.assignment = assignment.value;
    const transfer = this.#options.transfers.find(active);
    // A durable task whose result is being uploaded has to watch for a forced cancellation.
    if (transfer === undefined || (transfer === 'upload' && this.#options.durable.isDurable(active)))
      this.#cancel(active);
    else if (transfer === 'download' && !this.#options.durable.needsCleanUp(active)) this.#cancelUnstarted(active);
  }

  #cancel(active: ActiveAssignment): void {
    const { taskId, assignment } = active;
    this.#options.logger.info(
      { event: 'cancel_requested', workerId: this.#workerId, taskId },
      'cancelling a running task',
    );
    this.#options.durable.cancel(active, assignment.cancellation ?? {});
  }

  /** Whether a rate-limited task arrived too late for the tokens taken at its assignment. */
  #isLate(active: ActiveAssignment, since: number): boolean {
    const allowedMs = active.assignment.startWithinMs;
    return (
      allowedMs !== undefined &&
      this.#lateArrivals.isLate({ since, now: this.#options.registration.clock.now() }, allowedMs)
    );
  }

  /** A bundle has one token, so it is late as a whole when its last task is. */
  #handBackLate(active: ActiveAssignment): void {
    if (active.assignment.bundle === undefined) this.#held.handBackOne(active);
    else this.#held.handBack(this.bundles.takeBundle(active));
  }

  #cancelUnstarted(active: ActiveAssignment): void {
    this.#held.finish(active, toFailure(abortError('cancelled')));
  }

  #failUnstarted(active: ActiveAssignment, error: TaskError): void {
    this.#held.finish(active, { ...toFailure(error, 'never'), isItemError: true });
  }

  #rejectUnreadable(taskId: TaskId, reason: string): void {
    this.#options.logger.error(
      { event: 'assignment_unreadable', workerId: this.#workerId, taskId, reason },
      'cannot read an assignment; handing it back',
    );
    this.#held.writer.handBack([taskId]);
  }
}
