import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { ignoreCodes } from '@reeve/base';
import type { ChildPlacement } from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskId, TaskSpec, Work } from '@reeve/tasks';
import { CHANGED_CHILD_ENTRY, type ChangedChild, describeChangedChild, findFinalFailure } from '@reeve/tasks/journal';
import { findFanOutKind } from '@reeve/tasks/workflow-handler';
import type { ChildSubmitter } from '../handler/child-submitter.ts';
import { misuse } from './misuse-error.ts';
import type { Replay } from './replay.ts';
import type { ParentPass } from './undoable-child.ts';

const KEY_CHARACTERS_MAX = 200;

type HandlerWork = Extract<Work, { kind: 'handler' }>;

/** Keeps a manual retry from combining the new result of an undone step with a child that was given the old one. */
export class RedoneSteps {
  readonly #replay: Replay;
  readonly #submitter: ChildSubmitter;
  readonly #parentId: TaskId;
  /** A pass that only collects the `undo` functions starts nothing. */
  readonly #isUndoing: boolean;
  /** The steps that a manual retry runs with a new idempotency key. */
  readonly #names: readonly string[];

  constructor({ replay, submitter, taskId }: ParentPass) {
    this.#replay = replay;
    this.#submitter = submitter;
    this.#parentId = taskId;
    this.#isUndoing = findFinalFailure(replay.entries.all) !== undefined;
    this.#names = replay.entries.all.flatMap(({ name, generation }) => (generation === undefined ? [] : name));
  }

  get hasAny(): boolean {
    return this.#names.length > 0;
  }

  /**
   * Call it when a submit with `payload` has created or found the child. A manual retry may postpone the retry of a
   * failed child until the handler submits it again, so this retries it.
   *
   * @throws MisuseError
   */
  async resumeChild({ taskId, mayBeDue }: ChildPlacement, key: string, payload: unknown): Promise<void> {
    const json = JSON.stringify(payload ?? null);
    const step = await this.#findChangingStep(taskId, json);
    const change = step && { payload: JSON.parse(json) as unknown };
    const isRetried =
      mayBeDue &&
      !this.#isUndoing &&
      (await this.#submitter.callUntilAborted({ do: 'retry_due_child', taskId, ...change }));
    if (step === undefined || isRetried) return;
    const { entries, journal, over } = this.#replay;
    const value: ChangedChild = { childKey: key.slice(0, KEY_CHARACTERS_MAX), step: step.name };
    // It is `failed`, so that a retry from a step deletes it.
    if (!over.aborted)
      await entries.record({
        name: CHANGED_CHILD_ENTRY,
        kind: 'step',
        state: 'failed',
        value,
        startedAt: journal.now(),
      });
    throw misuse('step_changed', describeChangedChild(this.#parentId, value));
  }

  /** The step that has run again since the child was submitted, if the child has another payload than this one. */
  async #findChangingStep(taskId: TaskId, json: string): Promise<JournalEntry | undefined> {
    const replay = this.#replay;
    const redone = this.#names
      .flatMap((name) => (replay.hasClaimed(name) ? (replay.entries.find(name) ?? []) : []))
      .filter(({ state, undoable }) => state === 'succeeded' && undoable === true);
    // Skip the check for a cancelled task, which must reach its clean-up.
    if (redone.length === 0 || replay.isCancelled) return undefined;
    const report = await this.#submitter.call({ do: 'describe', taskId }).catch(ignoreCodes('task_unknown'));
    const spec = (report as { readonly spec: TaskSpec } | undefined)?.spec;
    // A child that has restarted no longer has the payload it was submitted with, so there is nothing to compare.
    if (spec?.work.kind !== 'handler' || spec.restarted !== undefined) return undefined;
    const work = toSubmittedWork(spec.work);
    if (hasPayload(work, json)) return undefined;
    const later = redone.filter(({ startedAt }) => startedAt > spec.submittedAt);
    const old = new Set(listScalars(work.payload));
    const added = new Set(listScalars(JSON.parse(json)).filter((scalar) => !old.has(scalar)));
    // Name the step whose result appears in the new payload. If the handler has transformed the result, name the latest
    // step.
    return later.findLast(({ value }) => listScalars(value).some((scalar) => added.has(scalar))) ?? later.at(-1);
  }
}

function listScalars(value: unknown): readonly unknown[] {
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listScalars) : [value];
}

/** A sharded child or a broadcast is stored as a workflow, whose input is the payload. */
function toSubmittedWork(work: HandlerWork): HandlerWork {
  if (findFanOutKind(work) === undefined || work.payloadBlob !== undefined) return work;
  return { ...work, payload: (work.payload as { readonly input?: unknown }).input };
}

/**
 * Whether the stored payload equals `json`. A payload that is split between the spec and a blob, as a workflow's is,
 * counts as equal.
 */
export function hasPayload(work: HandlerWork, json: string): boolean {
  const { payload = null, payloadBlob } = work;
  if (payloadBlob !== undefined) return payload !== null || payloadBlob.sha256 === hash('sha256', json);
  return isDeepStrictEqual(JSON.parse(JSON.stringify(payload)), JSON.parse(json));
}
