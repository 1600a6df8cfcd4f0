import { inspect } from 'node:util';
import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { OpenWait, Reeve, TaskId } from '@reeve/sdk';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import type { Pass, SentAnswer, SentSignal } from './observations.ts';

export const SIGNAL_NAMES = ['go', 'also'] as const;

/** The name of the signals that are sent to one wait. Their payloads are negative. */
export const ANSWER = 'answer';

const RESEND_MS = 700;
/** The time that the event stream gets to report a change of the open waits. */
const EVENT_DELAY_MS = 300;

export const toSignalName = (payload: number): string =>
  payload < 0 ? ANSWER : SIGNAL_NAMES[payload % 3 === 0 ? 1 : 0];

export const isTaskOver = (error: unknown): boolean =>
  codeOf(error) === 'task_finished' || codeOf(error) === 'task_unknown';

/** Finds a simulated process by name. */
export interface NodeFinder {
  find(name: string): { readonly process: SimProcess; readonly client?: { readonly reeve: Reeve } } | undefined;
}

interface SignalPlan {
  readonly pass: Pass;
  readonly wait: string;
  readonly afterMs: number;
  /** Sends this many signals to the wait alone. */
  readonly answers?: number | undefined;
}

/** Lets a client send the signals that generated handlers wait for. Each is sent twice, with one id. */
export class SignalSender {
  readonly #cluster: NodeFinder;
  readonly #recorder: Recorder;
  readonly #planned = new Set<string>();

  constructor(cluster: NodeFinder, recorder: Recorder) {
    this.#cluster = cluster;
    this.#recorder = recorder;
  }

  /** Sends one signal for each wait and each run of its task. */
  send({ pass, wait, afterMs, answers }: SignalPlan): void {
    const { taskId } = pass;
    const key = `${taskId} ${this.#recorder.ledger.tasks.get(taskId)?.runs.length} ${wait}`;
    const { process, client } = this.#cluster.find('c1') ?? {};
    if (this.#planned.has(key) || client === undefined) return;
    const payload = this.#planned.add(key).size;
    if (answers === 1) process?.after(0, () => this.#followWaits(client.reeve, { taskId, wait }));
    if (answers) process?.after(afterMs / 2, () => this.#listWaits(client.reeve, { taskId, wait }));
    process?.after(afterMs, () =>
      answers
        ? this.#answer(client.reeve, { taskId, wait }, answers)
        : this.#sendTwice(client.reeve, { taskId, payload }),
    );
  }

  /**
   * Repeats the answers while they may be too early. The last ones are always too late. They name the wait, or pass its item
   * of `waits` if it has stayed open: a retry may have replaced its request.
   */
  async #answer(reeve: Reeve, to: Pick<SentAnswer, 'taskId' | 'wait'>, count: number): Promise<void> {
    const { journals, tasks } = this.#recorder.ledger;
    const run = tasks.get(to.taskId)?.runs.at(-1);
    // A fresh retry opens a wait again that has succeeded in an earlier run.
    const hasSucceeded = () =>
      journals
        .listWrites(to.taskId)
        .some(
          ({ entry, commit }) =>
            entry.name === to.wait && entry.state === 'succeeded' && commit.position > (run?.start.position ?? 0),
        );
    let item: OpenWait | undefined;
    for (let isOver = false; !isOver; await sleep(RESEND_MS)) {
      isOver = run?.status !== undefined || hasSucceeded();
      await Promise.all(Array.from({ length: count }, () => this.#sendAnswer(reeve, to, item)));
      item = await this.#listWaits(reeve, to);
    }
  }

  /** Samples the latest `waits` event until the wait has been closed for a while. */
  async #followWaits(reeve: Reeve, to: Pick<SentAnswer, 'taskId' | 'wait'>): Promise<void> {
    const recorder = this.#recorder;
    const { taskId, wait } = to;
    const stop = new AbortController();
    let isListed = false;
    const follow = async () => {
      for await (const event of reeve.task(taskId as TaskId).events({ waits: true, signal: stop.signal }))
        if (event.type === 'waits') isListed = event.waits.some(({ name }) => name === wait);
    };
    void follow()
      .catch((error: unknown) => {
        if (!stop.signal.aborted && codeOf(error) !== 'task_unknown' && codeOf(error) !== 'stream_expired')
          recorder.report({ rule: 'call-failed', taskId, message: `events(): ${inspect(error)}` });
      })
      .finally(() => stop.abort());
    for (let isOver = false; !isOver && !stop.signal.aborted;) {
      isOver = recorder.ledger.journals.hasSucceeded(taskId, wait);
      const start = recorder.now();
      await sleep(EVENT_DELAY_MS);
      if (!stop.signal.aborted)
        recorder.observations.listings.push({ ...to, start, end: recorder.now(), isListed, source: 'events()' });
    }
    stop.abort();
  }

  /** Resolves to the item of the wait if it is open. */
  async #listWaits(reeve: Reeve, to: Pick<SentAnswer, 'taskId' | 'wait'>): Promise<OpenWait | undefined> {
    const recorder = this.#recorder;
    const { taskId, wait } = to;
    const start = recorder.now();
    try {
      const { waits = [] } = await reeve.task(taskId as TaskId).describe();
      const item = waits.find(({ name }) => name === wait);
      const isListed = item !== undefined;
      recorder.observations.listings.push({ ...to, start, end: recorder.now(), isListed, source: 'describe()' });
      return item;
    } catch (error) {
      if (codeOf(error) !== 'task_unknown')
        recorder.report({ rule: 'call-failed', taskId, message: `describe(): ${inspect(error)}` });
      return undefined;
    }
  }

  async #sendAnswer(reeve: Reeve, to: Pick<SentAnswer, 'taskId' | 'wait'>, item: OpenWait | undefined): Promise<void> {
    const recorder = this.#recorder;
    const { answers } = recorder.observations;
    const answer: SentAnswer = {
      ...to,
      startedAt: item?.startedAt,
      payload: -1 - answers.length,
      start: recorder.now(),
    };
    const { taskId, wait, payload } = answer;
    answers.push(answer);
    try {
      await reeve.task(taskId as TaskId).sendSignal(ANSWER, payload, { wait: item ?? wait });
      answer.outcome = 'accepted';
    } catch (error) {
      if (codeOf(error) === 'wait_closed') answer.outcome = 'closed';
      else if (codeOf(error) !== 'task_unknown')
        recorder.report({ rule: 'call-failed', taskId, message: `sendSignal(): ${inspect(error)}` });
    }
    answer.end = recorder.now();
  }

  async #sendTwice(reeve: Reeve, request: Pick<SentSignal, 'taskId' | 'payload'>): Promise<void> {
    const recorder = this.#recorder;
    const signal: SentSignal = { ...request, name: toSignalName(request.payload), start: recorder.now() };
    const { taskId, name, payload } = signal;
    const send = () => reeve.task(taskId as TaskId).sendSignal(name, payload, { id: `signal-${payload}` });
    recorder.observations.signals.push(signal);
    try {
      await send();
      signal.accepted = recorder.now();
      await send();
    } catch (error) {
      if (!isTaskOver(error))
        recorder.report({ rule: 'call-failed', taskId, message: `sendSignal(): ${inspect(error)}` });
    }
  }
}
