/* Random durable handlers, and a worker that crashes at random. */
import type { Journal, RunningAttempt } from '@reeve/execution/runtime';
import { type DurableHandlerContext, defineWorker, durableHandler, newTaskId, type TaskId } from '@reeve/sdk';
import { seededRandom } from '@reeve/testkit';
import { ChildAnswers } from '../src/testing/child-answers.ts';
import { TestRun } from '../src/testing/test-run.ts';
import { VirtualTask, type VirtualTaskOptions } from '../src/testing/virtual-task.ts';

type Random = () => number;

type Program =
  | { readonly kind: 'step' | 'child'; readonly fails: boolean; readonly isProtected: boolean }
  | { readonly kind: 'sleep' | 'signal'; readonly ms: number }
  | { readonly kind: (typeof COMBINATORS)[number]; readonly parts: readonly Program[] };

const COMBINATORS = ['sequence', 'all', 'race', 'any', 'settled', 'catch', 'finally', 'group'] as const;

const pick = <T>(random: Random, items: readonly T[]) => items[Math.floor(random() * items.length)] as T;

function generate(random: Random, depth: number): Program {
  if (depth === 0 || random() < 0.15) {
    const kind = pick(random, ['step', 'step', 'child', 'child', 'sleep', 'signal'] as const);
    if (kind === 'sleep' || kind === 'signal') return { kind, ms: pick(random, [0, 1_000, 60_000, 3_600_000]) };
    return { kind, fails: random() < 0.25, isProtected: random() < 0.2 };
  }
  const parts = Array.from({ length: pick(random, [2, 2, 3]) }, () => generate(random, depth - 1));
  return { kind: pick(random, COMBINATORS), parts };
}

async function passTurns(random: Random): Promise<void> {
  while (random() < 0.7) await new Promise((resolve) => setImmediate(resolve));
}

/** One pass through a program. It names each call after everything that it has seen, so any other order shows. */
class Pass {
  readonly seen: string[] = [];
  readonly #context: DurableHandlerContext;
  readonly #random: Random;
  #calls = 0;

  constructor(context: DurableHandlerContext, random: Random) {
    this.#context = context;
    this.#random = random;
  }

  async run(program: Program, path: string): Promise<unknown> {
    const note = (text: string) => this.seen.push(`${path} ${text}${this.#context.signal.aborted ? ' (aborted)' : ''}`);
    try {
      const value = await this.#start(program, path);
      note(`= ${JSON.stringify(value)}`);
      return value;
    } catch (error) {
      const { code, step, name } = error as Record<string, string>;
      note(`! ${code ?? name} ${step}`);
      throw error;
    }
  }

  async #start(program: Program, path: string): Promise<unknown> {
    if (!('parts' in program)) return this.#call(program);
    const starts = program.parts.map((part, index) => () => this.run(part, `${path}.${index}`));
    const [first, second] = starts as [() => Promise<unknown>, () => Promise<unknown>];
    if (program.kind === 'catch') return first().catch(second);
    if (program.kind === 'finally') return first().finally(second);
    if (program.kind === 'sequence') return first().then(second);
    const running = starts.map((start) => start());
    if (program.kind === 'race') return Promise.race(running);
    if (program.kind === 'any') return Promise.any(running);
    if (program.kind === 'all') return Promise.all(running);
    if (program.kind === 'settled') return (await Promise.allSettled(running)).map(({ status }) => status);
    return this.#context.all([...running, this.#context.submit('child', false, { childKey: this.#name() })]);
  }

  async #call(program: Exclude<Program, { parts: unknown }>): Promise<unknown> {
    const { step, sleep, waitForSignal, submit } = this.#context;
    const name = this.#name();
    if ('ms' in program) {
      const { kind, ms } = program;
      if (kind === 'sleep') return sleep(name, ms).then(this.#context.now);
      const keepOpen = this.#calls % 2 === 0;
      const wait = waitForSignal(name, { signals: ['go'], timeout: ms, keepOpen });
      if (keepOpen) return wait;
      // The wait closes if it loses, and opens again after the step.
      const first = await Promise.race([wait, sleep(this.#name(), 400)]);
      return first ?? step(this.#name(), () => {}).then(() => wait);
    }
    const { kind, fails, isProtected } = program;
    if (kind === 'child') return (await submit('child', fails, { childKey: name })).result();
    const run = async () => {
      await passTurns(this.#random);
      return fails ? Promise.reject(new Error(name)) : this.#random();
    };
    const undo = this.#calls % 3 === 0 ? () => passTurns(this.#random) : undefined;
    return step(name, run, { cancellable: !isProtected, undo, retries: 1, backoff: pick(this.#random, [0, 60_000]) });
  }

  #name(): string {
    this.#calls += 1;
    return `call ${this.#calls} after ${this.seen.length}`;
  }
}

/** Called after each write, with the task and the children that exist by then. */
type OnWrite = (task: VirtualTask, children: ChildAnswers) => void;

/** A task whose writes take a random time, and around which the worker crashes and the task is cancelled at random. */
class UnreliableTask extends VirtualTask {
  onWrite: (() => void) | undefined;
  readonly #random: Random;
  readonly #cancelChance: number;
  #crashesLeft = 6;

  constructor(options: VirtualTaskOptions, random: Random) {
    super(options);
    this.#random = random;
    this.#cancelChance = pick(random, [0, 0.05]);
  }

  override openJournal(attempt: RunningAttempt): Journal {
    const journal = super.openJournal(attempt);
    const disturb = async () => {
      await passTurns(this.#random);
      if (attempt.ended) return new Promise(() => {});
      if (this.#random() < this.#cancelChance) this.cancel();
      if (this.#crashesLeft === 0 || this.#random() > 0.06) return;
      this.#crashesLeft -= 1;
      journal.suspend({ until: this.now });
      return new Promise(() => {});
    };
    const write = async <T>(send: () => Promise<T>) => disturb().then(send).finally(this.onWrite).finally(disturb);
    return {
      ...journal,
      record: (entry) => write(() => journal.record(entry)),
      receive: (entry, terms) => write(() => journal.receive(entry, terms)),
    };
  }
}

/** Runs a generated program to its end, replays it once more, and returns what each pass has seen. */
export async function runProgram(seed: number, onWrite?: OnWrite) {
  const random = seededRandom(seed);
  const program = generate(random, 3);
  const passes: string[][] = [];
  const subject = durableHandler({
    run: (_: null, context) => {
      const pass = new Pass(context, random);
      passes.push(pass.seen);
      return pass.run(program, 'root').catch(() => 'failed');
    },
  });
  const taskId = newTaskId() as TaskId;
  const child = (fails: boolean) => passTurns(random).then(() => (fails ? Promise.reject(new Error('no')) : random()));
  const childAnswers = new ChildAnswers({ child }, taskId);
  const signals = [0, 500, 120_000]
    .filter(() => random() < 0.5)
    .map((after) => ({ name: 'go', payload: after, after, id: `${after}` }));
  const cancelAfter = pick(random, [undefined, undefined, 30_000]);
  const retry = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };
  const options = { taskId, childAnswers, retry, signals, cancelAfter, startedAt: Date.now() };
  const task = new UnreliableTask(options, random);
  task.onWrite = () => onWrite?.(task, childAnswers);
  const run = () => new TestRun(defineWorker({ handlers: { subject } }), {}, { taskId, childAnswers, task }).run(null);
  const { outcome, error } = await run();
  const steps = task.steps.filter(({ kind }) => kind === 'step');
  await run();
  return { outcome, error, passes, steps, subject, taskId, childAnswers };
}
