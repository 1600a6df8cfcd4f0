import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { ignoreCodes } from '@reeve/base';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { TaskId, TaskSpec, Work } from '@reeve/tasks';
import type { ChildSubmitter } from '../handler/child-submitter.ts';
import { misuse } from './misuse-error.ts';
import type { Replay } from './replay.ts';

/** Keeps a manual retry from combining the new result of an undone step with a child that was given the old one. */
export class RedoneSteps {
  readonly #replay: Replay;
  readonly #submitter: ChildSubmitter;
  /** The steps that a manual retry runs with a new idempotency key. */
  readonly #names: readonly string[];

  constructor(replay: Replay, submitter: ChildSubmitter) {
    this.#replay = replay;
    this.#submitter = submitter;
    this.#names = replay.entries.all.flatMap(({ name, generation }) => (generation === undefined ? [] : name));
  }

  get hasAny(): boolean {
    return this.#names.length > 0;
  }

  /** Call it when a submit with `payload` has created or found the child. @throws MisuseError */
  async checkChild(taskId: TaskId, key: string, payload: unknown): Promise<void> {
    const replay = this.#replay;
    const redone = this.#names
      .flatMap((name) => (replay.hasClaimed(name) ? (replay.entries.find(name) ?? []) : []))
      .filter(({ state, undoable }) => state === 'succeeded' && undoable === true);
    // A task that is cancelled has to get to its clean-up.
    if (redone.length === 0 || replay.isCancelled) return;
    const report = await this.#submitter.call({ do: 'describe', taskId }).catch(ignoreCodes('task_unknown'));
    const spec = (report as { readonly spec: TaskSpec } | undefined)?.spec;
    const step = spec && redone.findLast(({ startedAt }) => startedAt > spec.submittedAt);
    if (spec?.work.kind !== 'handler' || step === undefined) return;
    if (hasPayload(spec.work, JSON.stringify(payload ?? null))) return;
    throw misuse(
      'step_changed',
      `The child ${quoteValue(key)} was submitted with another payload before the step ${quoteValue(step.name)} was undone and ran again. Retry the task with --fresh.`,
    );
  }
}

/** The blob of a workflow holds only a part of its payload, which is not compared. */
export function hasPayload(work: Extract<Work, { kind: 'handler' }>, json: string): boolean {
  const { payload = null, payloadBlob } = work;
  if (payloadBlob !== undefined) return payload !== null || payloadBlob.sha256 === hash('sha256', json);
  return isDeepStrictEqual(JSON.parse(JSON.stringify(payload)), JSON.parse(json));
}
