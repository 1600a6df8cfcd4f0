import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { OutputPiece, ProgressReport, SaveAnswer } from '@reeve/attempts/attempt/messages';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { codeOf, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { isFinalBlobError } from '@reeve/task-store';
import { type CheckpointRecord, isWorkflow, STREAM_TAKEN, type StreamFailure, type StreamWrite } from '@reeve/tasks';
import type { StartAnswer } from '../pool/start-gate.ts';
import type { ActiveAssignment } from './active-assignment.ts';
import type { HeldAssignments } from './held-assignments.ts';
import { Lateness } from './lateness.ts';
import { OutputRecorder } from './output-recorder.ts';
import type { SessionParts } from './session-options.ts';

/** The refusals of a checkpoint after which its task is deferred: about 15 seconds. An HTTP worker's poll waits for them. */
const REFUSALS_MAX = { local: 15, remote: 3 } as const;

interface AttemptRequestsOptions extends SessionParts {
  readonly kind: keyof typeof REFUSALS_MAX;
  readonly held: HeldAssignments;
}

/** Serves the requests that a session's attempts make while they run, as long as they own their tasks. */
export class AttemptRequests {
  readonly #options: AttemptRequestsOptions;
  readonly #assignments: HeldAssignments['all'];
  /** Detects the start of a rate-limited task that was recorded too late for the tokens taken at its assignment. */
  readonly #lateness = new Lateness();

  constructor(options: AttemptRequestsOptions) {
    this.#options = options;
    this.#assignments = options.held.all;
  }

  /** Records the start of an attempt, with retries. An attempt of an earlier session is withheld. */
  announceStart({ taskId, workerId, fence }: AttemptSpec): Promise<StartAnswer> {
    const { store, registration, logger } = this.#options;
    const since = registration.clock.now();
    const isActive = () => {
      const active = this.#assignments.get(taskId);
      return active?.phase === 'open' && active.attemptSpec?.fence === fence;
    };
    const announce = async (): Promise<StartAnswer> => {
      if (this.#options.phase() === 'over' || workerId !== store.workerId) return 'withheld';
      // The submitter of a child does not know that its handler has the default `once`.
      const parent = this.#assignments.get(taskId)?.parent;
      if (parent !== undefined) await store.markOnceAncestors(parent);
      const answer = await store.announceStart({ taskId, fence, isActive });
      const allowedMs = this.#assignments.get(taskId)?.assignment.startWithinMs;
      const isLate =
        allowedMs !== undefined && this.#lateness.isLate({ since, now: registration.clock.now() }, allowedMs);
      return isLate ? 'withheld' : answer;
    };
    return retry<StartAnswer>(announce, {
      backoff: retryBackoff,
      onError: (error, { waitMs }) => {
        const facts = { workerId, taskId, code: codeOf(error), reason: messageOf(error), waitMs };
        logger.warn({ event: 'start_not_announced', ...facts }, 'cannot announce the start of a task; retrying');
      },
    });
  }

  /**
   * Saves a checkpoint, with retries. Returns `taken` if the attempt no longer owns the task.
   *
   * @param stored the result of `values.toCheckpoint`, if the caller has it
   */
  async save(spec: AttemptSpec, state: unknown, stored?: CheckpointRecord): Promise<SaveAnswer> {
    const { taskId, checkpoint } = spec;
    const active = this.#assignments.get(taskId);
    const isActive = () => active?.phase === 'open' && this.#assignments.get(taskId) === active;
    const { store, values, logger, kind, held } = this.#options;
    let record = stored;
    let refusals = 0;
    const write = async (): Promise<SaveAnswer> => {
      if (active === undefined || !isActive()) return 'taken';
      try {
        const encoded = record ?? values.toCheckpoint(spec, state);
        record = encoded instanceof Promise ? await encoded : encoded;
      } catch (error) {
        if (isFinalBlobError(error)) return { refused: error.message };
        throw error;
      }
      try {
        return await store.save({ taskId, batch: active.batch, isActive }, record);
      } catch (error) {
        // A workflow can wait for room, because it holds no slot.
        if (codeOf(error) !== 'throttled_op' || isWorkflow(spec)) throw error;
        // No later attempt would read it.
        if (active.assignment.repeat === 'once') return 'saved';
        refusals += 1;
        if (refusals < REFUSALS_MAX[kind] || !isActive()) throw error;
        held.deferForRoom(active);
        return 'taken';
      }
    };
    const answer = await retry<SaveAnswer>(write, {
      backoff: retryBackoff,
      onError: (error, { waitMs }) => {
        const facts = { workerId: store.workerId, taskId, code: codeOf(error), reason: messageOf(error), waitMs };
        logger.warn({ event: 'state_not_saved', ...facts }, 'cannot save the state of a task; retrying');
      },
    });
    if (answer === 'saved' && checkpoint !== undefined) Object.assign(checkpoint, { state, stateBlob: undefined });
    return answer;
  }

  /** Serves a journal request of a running attempt. Never rejects. */
  journal(spec: AttemptSpec, request: DurableRequest): Promise<DurableAnswer> {
    const active = this.findOpen(spec);
    return active === undefined ? Promise.resolve({ kind: 'taken' }) : this.#options.durable.answer(active, request);
  }

  writeStream(spec: AttemptSpec, write: StreamWrite): void {
    const active = this.findOpen(spec);
    if (active !== undefined) this.#options.streams.write(active, write);
  }

  /** Resolves when the attempt's stream writes are stored, or with the reason why they are not. */
  flushStreams(spec: AttemptSpec): Promise<StreamFailure | undefined> {
    const active = this.findOpen(spec);
    return active === undefined ? Promise.resolve(STREAM_TAKEN) : this.#options.streams.flush(active);
  }

  /** The run from which the ids of the attempt's children derive. */
  findChildRun(spec: AttemptSpec): number {
    const active = this.findOpen(spec);
    return (active && this.#options.durable.findFirstRun(active)) ?? spec.run;
  }

  /** The attempt's assignment, unless the attempt has ended or lost its task. */
  findOpen(spec: AttemptSpec): ActiveAssignment | undefined {
    const active = this.#assignments.get(spec.taskId);
    return active?.attemptSpec === spec && active.phase === 'open' && this.#options.transfers.find(active) === undefined
      ? active
      : undefined;
  }

  reportProgress({ taskId }: AttemptSpec, { fraction, note }: ProgressReport): void {
    if (this.#assignments.get(taskId)?.phase !== 'open') return;
    const { progress, registration } = this.#options;
    progress.update(taskId, { fraction, ...(note !== '' && { note }), at: registration.clock.now() });
  }

  /** Keeps the tail of the output for the task's record. Returns the pieces that the log does not have yet. */
  onOutput({ taskId }: AttemptSpec, pieces: readonly OutputPiece[]): readonly OutputPiece[] {
    const active = this.#assignments.get(taskId);
    if (active?.phase !== 'open') return pieces;
    active.output ??= new OutputRecorder(active.resumed?.output);
    return active.output.record(pieces);
  }
}
