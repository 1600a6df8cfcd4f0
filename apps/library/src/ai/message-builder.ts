import type { UIMessageChunk } from 'ai';
import type { ApprovalDecision, ApprovalWait } from './chat-chunks.ts';
import type { ChatTurn, TurnEntry } from './chat-turn.ts';

/** Selects the chunks with which the AI SDK builds one message from a turn. */
export class MessageBuilder {
  readonly #turn: ChatTurn;
  /**
   * The approval requests that are held back until their wait is open, because the console would refuse an earlier
   * answer.
   */
  readonly #withheld = new Map<string, ApprovalWait>();
  #position = 0;
  #last: TurnEntry | undefined;

  constructor(turn: ChatTurn) {
    this.#turn = turn;
  }

  /** Whether the message has chunks that a reset has removed. */
  get isVoid(): boolean {
    return this.#turn.entries[this.#position - 1] !== this.#last;
  }

  /** Returns undefined if there is nothing new. */
  takeNext(): UIMessageChunk | ApprovalDecision | undefined {
    for (;;) {
      const entry = this.#turn.entries[this.#position];
      if (entry === undefined)
        return this.#release(this.#turn.waits.shown.find(({ name }) => this.#withheld.has(name))?.name);
      const { chunk, step } = entry;
      const request = chunk.type === 'approval-decision' ? this.#release(chunk.approvalId) : undefined;
      if (request !== undefined) return request;
      this.#advance();
      if (chunk.type === 'tool-start') continue;
      if (chunk.type === 'approval-wait') this.#withheld.set(chunk.approvalId, chunk);
      else if (!/^(text|reasoning)-/.test(chunk.type) || !('id' in chunk)) return chunk;
      // Each step numbers its own blocks, and steps may run in parallel.
      else return { ...this.#joinDeltas(chunk, step), id: `${step} ${chunk.id}` } as UIMessageChunk;
    }
  }

  /** Merges consecutive deltas, because the AI SDK renders once per chunk, which is too slow for a long backlog. */
  #joinDeltas(first: UIMessageChunk, step: string | undefined): UIMessageChunk {
    if (first.type !== 'text-delta' && first.type !== 'reasoning-delta') return first;
    let joined = first;
    for (;;) {
      const next = this.#turn.entries[this.#position];
      if (next === undefined || next.step !== step || next.chunk.type !== first.type) return joined;
      const chunk = next.chunk as typeof first;
      if (chunk.id !== first.id) return joined;
      joined = { ...joined, ...chunk, delta: joined.delta + chunk.delta };
      this.#advance();
    }
  }

  #advance(): void {
    this.#last = this.#turn.entries[this.#position];
    this.#position += 1;
  }

  #release(approvalId = ''): UIMessageChunk | undefined {
    const wait = this.#withheld.get(approvalId);
    this.#withheld.delete(approvalId);
    return wait && { ...wait, type: 'tool-approval-request' };
  }
}
