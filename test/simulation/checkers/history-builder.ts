import type { Attempt, Call, Change, Moment, Payload, Violation } from '../history.ts';
import { checkHistory } from './check-history.ts';
import { Ledger } from './ledger.ts';
import type { StoredSpec } from './task.ts';

const create = (path: string, data: object = {}): Change => ({ op: 'create', path: `/reeve/${path}`, data });
const remove = (path: string): Change => ({ op: 'delete', path: `/reeve/${path}` });
const FENCE: Change = { op: 'check', path: '/reeve/primary' };

/** Writes histories by hand for the tests of the checkers. It starts with the primary `m1` and the workers `w1` and `w2`. */
export class HistoryBuilder {
  readonly #violations: Violation[] = [];
  readonly #ledger = new Ledger((violation) => this.#violations.push(violation));
  readonly #attempts: Attempt[] = [];
  readonly #calls: Call[] = [];
  #position = 0;

  constructor() {
    this.elect('m1');
    for (const worker of ['w1', 'w2']) this.commit(worker, create(`workers/${worker}`));
  }

  /** The rules that the history breaks, each once. */
  brokenRules(): string[] {
    const atEnd = checkHistory(this.#ledger, { attempts: this.#attempts, calls: this.#calls });
    return [...new Set([...this.#violations, ...atEnd].map(({ rule }) => rule))];
  }

  /** Returns the zxid. Each entry of the history takes a millisecond. */
  commit(session: string, ...changes: Change[]): number {
    const now = this.#now();
    this.#ledger.apply({ ...now, zxid: now.position, session, changes, closesSession: false });
    return now.position;
  }

  elect(master: string): void {
    this.commit(master, { op: 'set_data', path: '/reeve/primary', data: { masterId: master } });
  }

  loseWorker(worker: string): void {
    this.commit(worker, remove(`workers/${worker}`));
  }

  submit(id: string, spec: StoredSpec = {}, payload: Payload = {}): void {
    this.commit('client', create(`tasks/00/${id}`, { work: { kind: 'handler', handler: 'work', payload }, ...spec }));
  }

  /** Returns the fence. */
  assign(id: string, worker = 'w1'): number {
    return this.commit('m1', FENCE, create(`assignments/${worker}/${id}`));
  }

  assignInBatch(id: string): number {
    return this.commit('m1', FENCE, create('batches/w1/1-1', { taskIds: [id] }));
  }

  deleteAsPrimary(...paths: string[]): void {
    this.commit('m1', FENCE, ...paths.map(remove));
  }

  /** Records a call of the handler. Unless `details` says otherwise, it returns at once. */
  attempt(taskId: string, fence: number, details: Partial<Attempt> = {}): void {
    this.#attempts.push({
      taskId,
      process: 'w1',
      fence,
      start: this.#now(),
      end: this.#now(),
      outcome: 'returned',
      ...details,
    });
  }

  finish(id: string, status: object, worker = 'w1'): void {
    this.commit(
      worker,
      create(`statuses/00/${id}`, { finishedAt: this.#position, ...status }),
      remove(`assignments/${worker}/${id}`),
    );
  }

  finishAsPrimary(id: string, status: object): void {
    this.commit('m1', FENCE, create(`statuses/00/${id}`, status));
  }

  /** Records a failed attempt that is to be retried. */
  fail(id: string, fence: number): void {
    const lastError = { code: 'handler_failed', message: `fence ${fence}` };
    this.commit('w1', create(`retries/00/${id}`, { lastError }), remove(`assignments/w1/${id}`));
  }

  /** Runs an assigned task to success. */
  succeed(id: string, fence = this.assign(id), worker = 'w1'): void {
    this.attempt(id, fence);
    this.finish(id, { outcome: 'succeeded', result: `fence ${fence}` }, worker);
  }

  /** The write of a `retry()`. */
  reopen(id: string): void {
    this.commit('client', remove(`statuses/00/${id}`));
  }

  /** Records a call; `during` adds what happens before it returns. */
  call(call: Omit<Call, 'start' | 'end'>, during: () => void = () => {}): void {
    const start = this.#now();
    during();
    this.#calls.push({ ...call, start, end: this.#now() });
  }

  hangingCall(call: Omit<Call, 'start' | 'end'>): void {
    this.#calls.push({ ...call, start: this.#now() });
  }

  #now(): Moment {
    this.#position += 1;
    return { atMs: this.#position, position: this.#position };
  }
}
