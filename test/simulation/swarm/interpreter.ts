import { codeOf, unreachable } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { newTaskId, type RunContext, type TaskHandle, type TaskId } from '@reeve/sdk';
import type { DurableHandlerContext, StepContext, UndoContext } from '@reeve/sdk-core/handlers';
import { RUN_END_ENTRY, toChildEntryName, toUndoName } from '@reeve/tasks/journal';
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
  readonly races?: ContextCall['races'];
  readonly closedBy?: ContextCall['closedBy'];
  /** Whether another branch runs beside it. */
  readonly isBeside?: boolean;
}

type Undo = (value: unknown, step: UndoContext) => unknown;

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

  /** Not `async`, because a race closes only a wait whose own promise it gets. */
  #run(place: Place): Promise<unknown> {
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
        return Promise.all(inner.map((branch) => this.#run({ ...branch, isBeside: true })));
      case 'race':
        return inner.length === 0 ? Promise.resolve() : this.#race(place, inner);
      case 'try':
        return this.#try(place, inner);
      case 'finally':
        return this.#runInOrder(inner.slice(0, 1)).then(
          () => this.#runInOrder(inner.slice(1)),
          async (error: unknown) => {
            await this.#handle(inner.slice(1), error);
            throw error;
          },
        );
      case 'fork':
        for (const branch of inner) this.#run({ ...branch, isForked: true, races: [] }).catch(() => {});
        return Promise.resolve();
      default:
        return unreachable(op);
    }
  }

  async #race(place: Place, branches: readonly Place[]): Promise<unknown> {
    const race: { end?: Moment } = {};
    const races = [...(place.races ?? []), race];
    try {
      const members = branches.map((branch) =>
        this.#run({ ...branch, races, closedBy: race, isBeside: true }).then(() => branch.name),
      );
      return this.#decide(place, await this.#options.context.race(members));
    } finally {
      race.end = this.#options.recorder.now();
    }
  }

  #try(place: Place, inner: readonly Place[]): Promise<void> {
    return this.#runInOrder(inner.slice(0, 1)).catch(async (error: unknown) => {
      this.#decide(place, toSeenError(error));
      await this.#handle(inner.slice(1), error);
      if (place.instruction.args.rethrows) throw error;
    });
  }

  #handle(places: readonly Place[], error: unknown): Promise<void> {
    return this.#runInOrder(places.map((place) => ({ ...place, handles: toSeenError(error) })));
  }

  async #work({ name, instruction }: Place): Promise<void> {
    const { code, context, job, pass, recorder } = this.#options;
    if (instruction.args.saves && !job.args.durable) {
      await context.save(pass.fence);
      pass.saved = recorder.now();
    }
    await code.execute({
      pass,
      context,
      name,
      instruction,
      signal: context.signal,
      mustFail: this.#isBeingHandled(name),
    });
  }

  /** Whether an earlier pass was cut off while it handled the error of this code. A replay that missed it would wait for other code. */
  #isBeingHandled(name: string): boolean {
    const { recorder, pass } = this.#options;
    const { journals, tasks } = recorder.ledger;
    const end = journals
      .listWrites(pass.taskId)
      .findLast(({ entry }) => entry.name === RUN_END_ENTRY && entry.state === 'failed');
    const since = Math.max(end?.commit.position ?? 0, tasks.get(pass.taskId)?.runs.at(-1)?.start.position ?? 0);
    return recorder.observations.passes.some(
      ({ taskId, start, calls, executions }) =>
        taskId === pass.taskId &&
        start.position > since &&
        executions.some((one) => one.name === name && calls.some(({ handles }) => handles?.cause === one.value)),
    );
  }

  #step(place: Place): Promise<unknown> {
    const { code, context, pass } = this.#options;
    const { name, instruction } = place;
    const { attempts, stepBackoffMs, stepBackoffMaxMs, stepTimeoutMs, shielded, exposed, undo } = instruction.args;
    const options = {
      ...(attempts && { retries: attempts - 1 }),
      ...(stepBackoffMs && { backoff: stepBackoffMs }),
      ...(stepBackoffMaxMs && { backoffMax: stepBackoffMaxMs }),
      ...(stepTimeoutMs && { timeout: stepTimeoutMs }),
      ...((shielded || (this.#isCleaningUp && !exposed)) && { cancellable: false }),
      ...(undo && { undo: this.#toUndo(name, instruction) }),
    };
    const run = (step: StepContext) => code.execute({ pass, context, name, instruction, signal: step.signal, step });
    return this.#call({ kind: 'step', ...place }, () => {
      const promise = context.step(name, run, options);
      return place.isForked ? spyOn(promise) : promise;
    });
  }

  #toUndo(name: string, instruction: Instruction): Undo {
    const { code, context, pass } = this.#options;
    const { attempts, stepBackoffMs, stepBackoffMaxMs, stepTimeoutMs, retries, backoffMs, backoffMaxMs, timeoutMs } =
      instruction.args;
    // An undo shares the policy of its step or child.
    const shared = {
      attempts: attempts ?? (retries && retries + 1),
      stepBackoffMs: stepBackoffMs ?? backoffMs,
      stepBackoffMaxMs: stepBackoffMaxMs ?? backoffMaxMs,
      stepTimeoutMs: stepTimeoutMs ?? timeoutMs,
    };
    const policy = Object.fromEntries(Object.entries(shared).filter(([, value]) => value));
    return (value, step) =>
      code.execute({
        ...{
          pass,
          context,
          step,
          signal: step.signal,
          name: toUndoName(name),
          undoes: { step: name, value, stepKey: step.stepKey },
        },
        instruction: { ...instruction, args: { ...policy, ...UNDOS[instruction.args.undo ?? 0] } },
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
    const { races } = instruction.args;
    if (!races) return sleeping;
    const members = [sleeping, context.waitForSignal(toLoserName(name), { signals: SIGNAL_NAMES })];
    (races === 2 ? context.race(members) : Promise.race(members)).catch(() => {});
    return sleeping;
  }

  #awaitSignal(place: Place): Promise<unknown> {
    const { context, pass, signals } = this.#options;
    const { name, instruction } = place;
    const { sendMs = 0, unsent, answers } = instruction.args;
    if (!unsent) signals.send({ pass, wait: name, afterMs: sendMs, answers });
    // No race can close a wait inside another function, so such a wait has to say that it keeps listening.
    const keepOpen = place.isBeside === true && place.closedBy === undefined;
    const options = { signals: toSignalNames(instruction), timeout: toSignalTimeoutMs(instruction), keepOpen };
    return this.#call({ kind: 'signal', ...place }, () =>
      context
        .waitForSignal<number>(name, options)
        .then(
          (signal) =>
            signal && (signal.name === toSignalName(signal.payload) ? signal.payload : `the name ${signal.name}`),
        ),
    );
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
    const isDetached = Boolean(detach) || this.#isCleaningUp;
    const isAttached = Boolean(job.args.durable) && !isDetached;
    const args = dropConflicts(given, lineage);
    const child = { name, args, program: instruction.body, lineage, isAttached };
    const refusesUndo =
      !job.args.durable || args.ownId || args.unique || args.debounceMs || args.shards || args.eachHost;
    if (!undo || refusesUndo) return this.#submit(child, { detach: isDetached });
    const options = { detach: isDetached, undo: this.#toUndo(toChildEntryName(name), instruction) };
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
    const { recorder, pass } = this.#options;
    const { runs = [] } = recorder.ledger.tasks.get(pass.taskId) ?? {};
    const retries = recorder.history.calls.filter(({ method, taskId }) => method === 'retry' && taskId === pass.taskId);
    const startsOver = (run: Run) =>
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

  #call(request: Place & Pick<ContextCall, 'kind' | 'taskIds'>, perform: () => Promise<unknown>): Promise<unknown> {
    const { pass, recorder } = this.#options;
    const { exposed, shielded } = request.instruction.args;
    const isDoomed = this.#isCleaningUp && Boolean(exposed) && !shielded;
    const call: ContextCall = {
      ...request,
      start: recorder.now(),
      isCleanUp: this.#isCleaningUp && !isDoomed,
      isDoomed,
    };
    const settle = (outcome: Pick<ContextCall, 'value' | 'error'>) => {
      Object.assign(call, outcome, { end: recorder.now() });
      recorder.trace(pass.process, `${call.kind} ${call.name} settled ${pass.taskId} ${JSON.stringify(outcome)}`);
    };
    pass.calls.push(call);
    const onError = (error: unknown) => {
      settle({ error: toSeenError(error) });
      return this.#rethrow(error);
    };
    return perform().then((value) => {
      settle({ value });
      return value;
    }, onError);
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

/** Follows the promise of a call without telling the worker that the handler has observed it. */
function spyOn(promise: Promise<unknown>): Promise<unknown> {
  void Object.defineProperty(promise, 'constructor', { value: Promise });
  return Promise.prototype.then.call(promise);
}

function toPlaces(program: Program, parent: Omit<Place, 'instruction'>): Place[] {
  const prefix = parent.name === '' ? '' : `${parent.name}.`;
  return program.map((instruction, i) => ({ ...parent, closedBy: undefined, name: `${prefix}${i}`, instruction }));
}

function listEarlySignals(places: readonly Place[]): Place[] {
  return places.flatMap((place) => {
    const { op, args, body } = place.instruction;
    if (op === 'signal') return args.early && !args.unsent ? [place] : [];
    return op === 'child' ? [] : listEarlySignals(toPlaces(body, place));
  });
}
