import { inspect } from 'node:util';
import { codeOf } from '@reeve/base';
import type { Reeve, TaskId } from '@reeve/sdk';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import type { Pass, SentSignal } from './observations.ts';

export const SIGNAL_NAMES = ['go', 'also'] as const;

export const toSignalName = (payload: number): string => SIGNAL_NAMES[payload % 3 === 0 ? 1 : 0];

export const isTaskOver = (error: unknown): boolean =>
  codeOf(error) === 'task_finished' || codeOf(error) === 'task_unknown';

/** Finds a simulated process by name. */
export interface NodeFinder {
  find(name: string): { readonly process: SimProcess; readonly client?: { readonly reeve: Reeve } } | undefined;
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
  send({ pass, wait, afterMs }: { readonly pass: Pass; readonly wait: string; readonly afterMs: number }): void {
    const { taskId } = pass;
    const key = `${taskId} ${this.#recorder.ledger.tasks.get(taskId)?.runs.length} ${wait}`;
    const { process, client } = this.#cluster.find('c1') ?? {};
    if (this.#planned.has(key) || client === undefined) return;
    const payload = this.#planned.add(key).size;
    process?.after(afterMs, () => this.#sendTwice(client.reeve, { taskId, payload }));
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
