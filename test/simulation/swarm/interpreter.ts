import { codeOf, unreachable } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { newTaskId, type RunContext, type TaskHandle, type TaskId } from '@reeve/sdk';
import type { DurableHandlerContext, StepContext } from '@reeve/sdk/handlers';
import { toChildEntryName, toUndoName } from '@reeve/tasks/journal';
import { isAuthorOf, type Run, readJob } from '../checkers/task.ts';
import type { Moment } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import { EPOCH_MS } from '../runtime/process.ts';
import type { ContextCall, Job, Pass, SeenError } from './observations.ts';
import { buildOptions, dropConflicts, toHandlerName } from './options.ts';
import { type Instruction, type Program, UNDOS } from './program.ts';
import { ANSWER, SIGNAL_NAMES, type SignalSender, toSignalName } from './signal-sender.ts';
import { recordSubmission } from './submissions.ts';
import { toSeenError, type UserCode } from './user-code.ts';

export interface InterpreterOptions {
  readonly recorder: Recorder;
  readonly code: UserCode;
  readonly signals: SignalSender;
  readonly job: Job;
  readonly pass: Pass;
  /** A plain program uses only the members of a plain context. */
  readonly context: DurableHandlerContext & Pick<RunContext, 'save'>;
}

/** An instruction and its place in the program, such as `0.2`. */
interface Place {
  readonly name: string;
  readonly instruction: Instruction;
  readonly isForked: boolean;
  readonly handles?: SeenError | undefined;
  readonly isFallback?: boolean | undefined;
  readonly races?: ContextCall['races'];
}

type Undo = (value: unknown, step: StepContext) => unknown;

const THINK_MS = 5;

/** Runs the program of a generated task once, from the top, and records what it sees. */
export class Interpreter {
  readonly #options: InterpreterOptions;
  #isCleaningUp = false;

  constructor(options: InterpreterOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { job, pass, signals } = this.#options;
    const places = toPlaces(job.program, { name: '', isForked: false });
    for (const { name, instruction } of listEarlySignals(places))
      signals.send({ pass, wait: name, afterMs: instruction.args.sendMs ?? 0, answers: instruction.args.answers });
    await this.#runInOrder(places);
  }

  async #runInOrder(places: readonly Place[]): Promise<void> {
    for (const place of places) await this.#run(place);
  }

  async #run(place: Place): Promise<unknown> {
    const { op, body } = place.instruction;
    const inner = toPlaces(body, place);
    switch (op) {
      case 'work':
        return this.#work(place);
      case 'step':
        return this.#step(place);
      case 'sleep':
        return this.#sleep(place);
      case 'signal':
        return this.#awaitSignal(place);
      case 'child':
        return this.#runChild(place);
      case 'gather':
        return this.#gather(place, inner);
      case 'successor':
        return this.#submitSuccessor(place);
      case 'think':
        return sleep(THINK_MS);
      case 'seq':
        return this.#runInOrder(inner);
      case 'all':
        return Promise.all(inner.map((branch) => this.#run(branch)));
      case 'race':
        return inner.length === 0 ? undefined : this.#race(place, inner);
      case 'try':
        return this.#try(place, inner);
      case 'finally':
        return this.#runInOrder(inner.slice(0, 1)).then(
          () => this.#runInOrder(inner.slice(1)),
          async (error: unknown) => {
            await this.#handle(inner.slice(1), { error, isFallback: false });
            throw error;
          },
        );
      case 'fork':
        for (const branch of inner) this.#run({ ...branch, isForked: true, races: [] }).catch(() => {});
        return undefined;
      default:
        return unreachable(op);
    }
  }

  async #race(place: Place, branches: readonly Place[]): Promise<unknown> {
    const race: { end?: Moment } = {};
    const races = [...(place.races ?? []), race];
    try {
      const members = branches.map((branch) => this.#run({ ...branch, races }).then(() => branch.name));
      return this.#decide(place, await Promise.race(members));
    } finally {
      race.end = this.#options.recorder.now();
    }
  }

  /** A worker reads the code of a `catch` block to see whether it throws, so each kind needs a callback of its own. */
  #try(place: Place, inner: readonly Place[]): Promise<void> {
    const tried = this.#runInOrder(inner.slice(0, 1));
    if (place.instruction.args.rethrows)
      return tried.catch(async (error: unknown) => {
        this.#decide(place, toSeenError(error));
        await this.#handle(inner.slice(1), { error, isFallback: false });
        throw error;
      });
    return tried.catch(async (error: unknown) => {
      this.#decide(place, toSeenError(error));
      await this.#handle(inner.slice(1), { error, isFallback: place.isFallback ?? true });
    });
  }

  #handle(places: readonly Place[], { error, isFallback }: { error: unknown; isFallback: boolean }): Promise<void> {
    return this.#runInOrder(places.map((place) => ({ ...place, handles: toSeenError(error), isFallback })));
  }

  async #work({ name, instruction }: Place): Promise<void> {
    const { code, context, job, pass, recorder } = this.#options;
    if (instruction.args.saves && !job.args.durable) {
      await context.save(pass.fence);
      pass.saved = recorder.now();
    }
    await code.execute({ pass, context, name, instruction, signal: context.signal });
  }

  #step(place: Place): Promise<unknown> {
    const { code, context, pass } = this.#options;
    const { name, instruction } = place;
    const { attempts, stepBackoffMs, stepBackoffMaxMs, stepTimeoutMs, shielded, undo } = instruction.args;
    const options = {
      ...(attempts && { retries: attempts - 1 }),
      ...(stepBackoffMs && { backoff: stepBackoffMs }),
      ...(stepBackoffMaxMs && { backoffMax: stepBackoffMaxMs }),
      ...(stepTimeoutMs && { timeout: stepTimeoutMs }),
      ...(shielded && { cancellable: false }),
      ...(undo && { undo: this.#toUndo(name, instruction) }),
    };
    const run = (step: StepContext) => code.execute({ pass, context, name, instruction, signal: step.signal, step });
    return this.#call({ kind: 'step', ...place }, () => {
      const promise = context.step(name, run, options);
      // The promise's own `then` would tell the worker that the handler has observed it.
      return place.isForked ? Promise.prototype.then.call(promise) : promise;
    });
  }

  #toUndo(name: string, instruction: Instruction): Undo {
    const { code, context, pass } = this.#options;
    return (value, step) =>
      code.execute({
        ...{ pass, context, step, signal: step.signal, name: toUndoName(name), undoes: { step: name, value } },
        instruction: { ...instruction, args: UNDOS[instruction.args.undo ?? 0] ?? {} },
      });
  }

  #sleep(place: Place): Promise<unknown> {
    const { context, pass, recorder } = this.#options;
    const { name, instruction } = place;
    const { ms = 0, until, elapsed } = instruction.args;
    if (instruction.args.tooLong) return this.#call({ kind: 'sleep', ...place }, () => context.sleep(name, '800d'));
    const isOver = recorder.ledger.journals.hasSucceeded(pass.taskId, name);
    const isFirstRun = recorder.ledger.tasks.get(pass.taskId)?.runs.length === 1;
    const wakeAt = Math.ceil(EPOCH_MS + recorder.now().atMs + ms);
    const sleeping = this.#call({ kind: 'sleep', ...place }, () =>
      until ? context.sleepUntil(name, wakeAt) : context.sleep(name, elapsed && isOver && isFirstRun ? -1 : ms),
    );
    const wait = () => context.waitForSignal(toLoserName(name), { signals: SIGNAL_NAMES });
    const waitInFunction = async () => await wait();
    const { races } = instruction.args;
    if (races) Promise.race([sleeping, races === 2 ? waitInFunction() : wait()]).catch(() => {});
    return sleeping;
  }

  #awaitSignal(place: Place): Promise<unknown> {
    const { context, pass, signals } = this.#options;
    const { name, instruction } = place;
    const { sendMs = 0, unsent, answers } = instruction.args;
    if (!unsent) signals.send({ pass, wait: name, afterMs: sendMs, answers });
    const options = { signals: toSignalNames(instruction), timeout: toSignalTimeoutMs(instruction) };
    return this.#call({ kind: 'signal', ...place }, async () => {
      const signal = await context.waitForSignal<number>(name, options);
      return signal && (signal.name === toSignalName(signal.payload) ? signal.payload : `the name ${signal.name}`);
    });
  }

  async #runChild(place: Place): Promise<void> {
    const { leaves, cancels } = place.instruction.args;
    const child = await this.#submitChild(place);
    if (child === undefined) return;
    if (cancels && !child.joined) await this.#cancel(child);
    if (!leaves) await this.#call({ kind: 'result', ...place, taskIds: [child.taskId] }, () => child.result());
  }

  async #gather(place: Place, inner: readonly Place[]): Promise<void> {
    const children: TaskHandle[] = [];
    for (const branch of inner.filter(({ instruction }) => instruction.op === 'child')) {
      const child = await this.#submitChild(branch);
      if (child !== undefined) children.push(child);
    }
    if (children.length === 0) return;
    const taskIds = children.map(({ taskId }) => taskId);
    await this.#call({ kind: 'result', ...place, taskIds }, () => this.#options.context.all(children));
  }

  #submitChild({ name, instruction }: Place): Promise<TaskHandle | undefined> {
    const { job } = this.#options;
    const { detach, undo, leaves: _leaves, cancels: _cancels, ...given } = instruction.args;
    const lineage = job.lineage + (job.args.durable ? 'd' : 'p');
    const isAttached = Boolean(job.args.durable) && !detach && !this.#isCleaningUp;
    const args = dropConflicts(given, lineage);
    const child = { name, args, program: instruction.body, lineage, isAttached };
    const refusesUndo =
      !job.args.durable || args.ownId || args.unique || args.debounceMs || args.shards || args.eachHost;
    if (!undo || refusesUndo) return this.#submit(child, { detach: Boolean(detach) });
    const options = { detach: Boolean(detach), undo: this.#toUndo(toChildEntryName(name), instruction) };
    return this.#submit({ ...child, hasUndo: true }, options);
  }

  #submitSuccessor({ name }: Place): Promise<unknown> {
    const { args, lineage } = this.#options.job;
    const { durable = 0, metered = 0, unique = 0 } = args;
    const successor = { name, args: dropConflicts({ durable, metered, unique }, lineage), program: [], lineage };
    return this.#submit(successor, { detach: true });
  }

  #submit(given: Job, durable: { readonly detach: boolean; readonly undo?: Undo }): Promise<TaskHandle | undefined> {
    const { context, job, pass, recorder } = this.#options;
    const id = given.args.ownId ? this.#findOwnId(given) : undefined;
    // An id requires the same payload each time, but `isAttached` differs between a clean-up and the normal path.
    const stored = id && recorder.ledger.tasks.get(id);
    const child = (stored && !stored.isDeleted && readJob(stored)) || given;
    const options = {
      ...buildOptions(child.args, child.lineage),
      childKey: child.name,
      ...(id && { id }),
      ...(job.args.durable && durable),
    };
    return recordSubmission(recorder, { job: child, pass }, () =>
      context.submit(toHandlerName(child.args), child, options),
    ).catch((error: unknown) => this.#rethrow(error));
  }

  /** An application derives such an id from its data, so it is the same until the work starts over. */
  #findOwnId(child: Job): TaskId {
    const { recorder, job, pass } = this.#options;
    const { runs = [] } = recorder.ledger.tasks.get(pass.taskId) ?? {};
    const retries = recorder.history.calls.filter(({ method, taskId }) => method === 'retry' && taskId === pass.taskId);
    const startsOver = (run: Run) =>
      !job.args.durable ||
      retries.findLast((call) => call.start.position < run.start.position && isAuthorOf(call, run))?.isFresh === true;
    const key = `${pass.taskId} ${runs.findLast(startsOver)?.start.zxid} ${child.name}`;
    const taskId = recorder.ownIds.get(key) ?? newTaskId();
    recorder.ownIds.set(key, taskId);
    return taskId;
  }

  async #cancel(child: TaskHandle): Promise<void> {
    const { recorder, job } = this.#options;
    const { taskId } = child;
    const isRepeated = recorder.history.calls.some((other) => other.taskId === taskId && other.isByParent && other.end);
    const isReplayed = isRepeated && Boolean(job.args.durable) && !child.joined;
    const call = { method: 'cancel', taskId, start: recorder.now(), isByParent: true, isReplayed } as const;
    recorder.history.calls.push(call);
    await child.cancel().catch((error: unknown) => codeOf(error) === 'task_finished' || this.#rethrow(error));
    Object.assign(call, { end: recorder.now() });
  }

  async #call(
    request: Place & Pick<ContextCall, 'kind' | 'taskIds'>,
    perform: () => Promise<unknown>,
  ): Promise<unknown> {
    const { pass, recorder } = this.#options;
    const call: ContextCall = { ...request, start: recorder.now(), isCleanUp: this.#isCleaningUp };
    const settle = (outcome: Pick<ContextCall, 'value' | 'error'>) => {
      Object.assign(call, outcome, { end: recorder.now() });
      recorder.trace(pass.process, `${call.kind} ${call.name} settled ${pass.taskId} ${JSON.stringify(outcome)}`);
    };
    pass.calls.push(call);
    try {
      settle({ value: await perform() });
      return call.value;
    } catch (error) {
      settle({ error: toSeenError(error) });
      return this.#rethrow(error);
    }
  }

  #rethrow(error: unknown): never {
    if (codeOf(error) === 'aborted') this.#isCleaningUp = true;
    throw error;
  }

  #decide(place: Place, value: unknown): void {
    const { pass, recorder } = this.#options;
    const now = recorder.now();
    pass.calls.push({ kind: 'decision', ...place, start: now, end: now, isCleanUp: this.#isCleaningUp, value });
  }
}

/** A wait whose signal is never sent has a name of its own, so that it takes no signal from another wait. */
export function toSignalNames({ args }: Instruction): readonly string[] {
  if (args.unsent) return ['rare'];
  return args.answers ? [ANSWER] : SIGNAL_NAMES;
}

/** Names the signal wait that races with a sleep. */
export function toLoserName(sleep: string): string {
  return `${sleep} rival`;
}

export function toSignalTimeoutMs({ args }: Instruction): number | undefined {
  return args.waitMs ?? (args.unsent ? 300 : undefined);
}

function toPlaces(program: Program, parent: Omit<Place, 'instruction'>): Place[] {
  const prefix = parent.name === '' ? '' : `${parent.name}.`;
  return program.map((instruction, i) => ({ ...parent, name: `${prefix}${i}`, instruction }));
}

function listEarlySignals(places: readonly Place[]): Place[] {
  return places.flatMap((place) => {
    const { op, args, body } = place.instruction;
    if (op === 'signal') return args.early && !args.unsent ? [place] : [];
    return op === 'child' ? [] : listEarlySignals(toPlaces(body, place));
  });
}
