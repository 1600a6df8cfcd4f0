import { codeOf, deferred } from '@reeve/base';
import { type BrowserTask, type FollowedEvent, ReeveError } from '@reeve/sdk-core/http';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { TaskWaits } from '../browser/task-waits.ts';
import type { ChatChunk, Piece } from './chat-chunks.ts';

/** A chunk, and the step that wrote it. */
export interface TurnEntry {
  readonly step: string | undefined;
  readonly chunk: ChatChunk;
}

export type TurnEnd =
  { readonly kind: 'succeeded' | 'cancelled' } | { readonly kind: 'failed'; readonly error: unknown };

interface ChatTurnOptions {
  readonly task: BrowserTask;
  readonly taskId: string;
  readonly stream: string;
}

/** Follows the task of one answer, and keeps its valid chunks. The limit of a task's streams bounds them. */
export class ChatTurn {
  readonly task: BrowserTask;
  readonly taskId: string;
  readonly waits = new TaskWaits(() => this.#notify());
  entries: TurnEntry[] = [];
  end: TurnEnd | undefined;
  /** Differs after a retry that has changed the stream or the outcome. */
  endId: string | undefined;
  /** Names the run that was read, for `unique.expectLatest`. */
  runId: string;
  /** Whether the console has sent the backlog, and found the task unfinished. */
  isLive = false;
  readonly #stream: string;
  readonly #closed = new AbortController();
  /** The start of a large chunk, by step. */
  readonly #pieces = new Map<string | undefined, string>();
  #changed = deferred();

  constructor({ task, taskId, stream }: ChatTurnOptions) {
    this.task = task;
    this.taskId = taskId;
    this.runId = taskId;
    this.#stream = stream;
    void this.#follow();
  }

  get changed(): Promise<void> {
    return this.#changed.promise;
  }

  /** Whether a wait of the task decides this approval. */
  hasApproval(id: string): boolean {
    return this.entries.some(({ chunk }) => chunk.type === 'approval-wait' && chunk.approvalId === id);
  }

  /** Returns a turn that follows the task, which is this one unless it is closed. */
  reopen(): ChatTurn {
    return this.#closed.signal.aborted ? this.copy() : this;
  }

  /** Follows the task from its start, on another connection. */
  copy(): ChatTurn {
    return new ChatTurn({ task: this.task, taskId: this.taskId, stream: this.#stream });
  }

  /** Whether the task has failed, and not only the connection to it. */
  get hasFailed(): boolean {
    return this.end?.kind === 'failed' && codeOf(this.end.error) === 'task_failed';
  }

  /** Whether `entries` has the whole stream. */
  get hasFinished(): boolean {
    return this.end !== undefined && (this.end.kind !== 'failed' || this.hasFailed);
  }

  /** Whether the stream can never be read again. */
  get isGone(): boolean {
    return this.end?.kind === 'failed' && ['task_unknown', 'stream_expired'].includes(codeOf(this.end.error) ?? '');
  }

  /** Stops following. The task continues. */
  close(): void {
    this.#closed.abort();
  }

  async #follow(): Promise<void> {
    try {
      for await (const events of this.task.follow({ signal: this.#closed.signal })) {
        for (const event of events) this.#apply(event);
        this.#notify();
      }
    } catch (error) {
      if (!this.#closed.signal.aborted) this.end = { kind: 'failed', error };
      this.#notify();
    }
  }

  #apply(event: FollowedEvent): void {
    if (event.type === 'waits') this.waits.update(event.waits);
    else if (event.type === 'state') this.isLive = true;
    else if (event.type === 'finished') {
      this.end = this.#toEnd(event);
      this.endId = `${event.id} ${event.outcome}`;
      if (event.finishedAt !== undefined) this.runId = `${this.taskId}@${event.finishedAt}`;
    } else if (event.type === 'chunk' && event.stream === this.#stream) this.#add(event.step, event.value as ChatChunk);
    else if (event.type === 'reset' && event.stream === undefined) {
      this.entries = [];
      this.#pieces.clear();
    } else if (event.type === 'reset' && event.stream === this.#stream) {
      this.entries = this.entries.filter(({ step }) => step !== event.step);
      this.#pieces.delete(event.step);
    }
  }

  #add(step: string | undefined, chunk: ChatChunk | Piece): void {
    if (typeof chunk?.type !== 'string') {
      throw invalidArgument(
        `The stream "${this.#stream}" has a value that is not a UI message chunk. Write other values to another stream.`,
      );
    }
    if (chunk.type !== 'piece') return void this.entries.push({ step, chunk });
    const json = (this.#pieces.get(step) ?? '') + chunk.json;
    this.#pieces.set(step, chunk.isLast ? '' : json);
    if (chunk.isLast) this.entries.push({ step, chunk: JSON.parse(json) });
  }

  #toEnd({ outcome, error }: FollowedEvent & { type: 'finished' }): TurnEnd {
    if (outcome === 'succeeded' || outcome === 'cancelled') return { kind: outcome };
    const facts = { code: 'task_failed', ...(error && { reason: error.code }) } as const;
    return { kind: 'failed', error: new ReeveError(facts, `The answer failed (${error?.code ?? outcome}).`) };
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = deferred();
  }
}
