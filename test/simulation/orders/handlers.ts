/* The user code of orders. Durable functions and plain parents interpret the same work. */
import { codeOf, unreachable } from '@reeve/base';
import type { RunContext } from '@reeve/sdk';
import {
  type DurableHandlerContext,
  durableHandler,
  type StepContext,
  type UndoContext,
} from '@reeve/sdk-core/handlers';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import { type Child, type Effect, flatten, listItems, type Order, type Work } from './order.ts';
import { type EffectJob, toCallName, toTaskOptions, toWorkflow, type UndoJob } from './workflow.ts';

interface Code {
  readonly recorder: Recorder;
  /** Whether this is the second release. */
  readonly isNew: boolean;
}

export function createOrderHandlers(code: Code) {
  const { recorder } = code;
  const run = (isDurable: boolean) => (order: Order, context: object) =>
    new Checkout({ ...code, ...order, isDurable, context: context as DurableHandlerContext }).run();
  return {
    'order-durable': durableHandler({ run: run(true) }),
    'order-plain': run(false),
    'order-effect': (job: EffectJob, { taskId, signal }: RunContext) =>
      perform(recorder, job, { taskId, signal, key: taskId }),
    'order-undo': ({ reference, ...job }: UndoJob, { taskId, signal }: RunContext) =>
      recorder.provider.undo(reference, { ...job, key: taskId, ms: 20, signal }),
  };
}

function perform(
  { provider, ledger }: Recorder,
  { order, effect }: EffectJob,
  { taskId, ...call }: { readonly taskId: string; readonly key: string; readonly signal: AbortSignal },
): Promise<string> {
  const tasks = [];
  for (let id: string | undefined = taskId; id !== undefined; id = ledger.tasks.get(id)?.spec.parent) tasks.push(id);
  const { name: place, args } = effect;
  return provider.perform(effect, { ...call, order, place, script: args.calls, ms: args.ms }, tasks);
}

interface CheckoutOptions extends Code, Order {
  readonly isDurable: boolean;
  /** A plain parent uses only `submit`. */
  readonly context: DurableHandlerContext;
}

/** One pass through the handler of an order. */
class Checkout {
  readonly #options: CheckoutOptions;

  constructor(options: CheckoutOptions) {
    this.#options = options;
  }

  run(): Promise<unknown> {
    return this.#runInOrder(this.#options.body);
  }

  /** Each part gets the result of the one before it, so the payload of a child changes with a new payment. */
  async #runInOrder(body: readonly Work[], given?: unknown): Promise<unknown> {
    let last = given;
    for (const work of body) last = (await this.#run(work, last)) ?? last;
    return last;
  }

  async #run(work: Work, last: unknown): Promise<unknown> {
    const { context, isNew } = this.#options;
    switch (work.op) {
      case 'charge':
      case 'ship':
      case 'mail':
      case 'refund':
        return this.#call(work, last);
      case 'child':
        return this.#runChild(work, last);
      case 'guard':
        return this.#runInOrder(work.body, last).catch(async (error: unknown) => {
          await this.#call(work.refund, undefined);
          throw error;
        });
      case 'fallback':
        return this.#tryInTurn(work.body, last);
      case 'choice':
        return this.#run(work.body[(await this.#ask(work)) ? 0 : 1] as Work, last);
      case 'change':
        return this.#run(work.body[isNew && (await context.changed(work.name)) ? 1 : 0] as Work, last);
      case 'approval':
        if (await this.#ask(work)) return undefined;
        throw new SimulationError('handler_failed', `${work.name}: no approval`);
      case 'sleep':
        return context.sleep(work.name, work.args.ms ?? 1);
      case 'commit':
        return this.#commit(work);
      case 'bug':
        return this.#passBug(work.name, work.args.times);
      case 'all':
        return void (await Promise.all(work.body.map((branch) => this.#run(branch, last))));
      default:
        return unreachable(work);
    }
  }

  async #tryInTurn([first, ...others]: readonly Work[], last: unknown): Promise<unknown> {
    try {
      return await this.#run(first as Work, last);
    } catch (error) {
      // A cancellation refuses an ordinary fallback. One that is protected from that has to look for itself.
      const isProtected = flatten(others).some((work) => 'args' in work && work.args.shielded);
      if (others.length === 0 || (isProtected && codeOf(error) === 'aborted')) throw error;
      return this.#tryInTurn(others, last);
    }
  }

  /** Resolves to whether the customer has answered in time. */
  async #ask({ name, args: { waitMs = 300, races } }: Pick<Effect, 'name' | 'args'>): Promise<boolean> {
    const { waitForSignal, sleep, race } = this.#options.context;
    if (!races) return (await waitForSignal(name, { timeout: waitMs })) !== undefined;
    const members = [waitForSignal(name), sleep(`${name}-patience`, waitMs)];
    return (await (races === 1 ? race(members) : Promise.race(members))) !== undefined;
  }

  async #commit(work: Work): Promise<void> {
    const { context, order, recorder, body } = this.#options;
    const items = listItems(body.slice(0, body.indexOf(work)));
    recorder.provider.note(order, { kind: 'commit', items, isDone: false });
    await context.commit();
    const confirm = () => recorder.provider.note(order, { kind: 'commit', items, isDone: true });
    await context.step(`${work.name}-receipt`, confirm, { repeatable: true });
  }

  #passBug(name: string, times: number | undefined): void {
    const { order, recorder, isNew } = this.#options;
    if (times === undefined ? isNew : recorder.provider.reach(order, name) > times) return;
    throw new SimulationError('handler_failed', `${name}: a bug`);
  }

  async #call(effect: Effect, last: unknown): Promise<unknown> {
    const { context, order, recorder, isNew, isDurable } = this.#options;
    const { child, shielded, repeatable, undo } = effect.args;
    const name = toCallName(effect, isNew);
    const options = { ...(repeatable && isDurable && { repeatable: true }), ...this.#toUndo(effect.name, undo) };
    if (child) {
      const all = { ...options, ...toTaskOptions(effect.args), ...(shielded && isDurable && { detach: true }) };
      return (await context.submit('order-effect', { order, effect, last }, { ...all, childKey: name })).result();
    }
    const run = ({ idempotencyKey: key, signal }: StepContext) =>
      perform(recorder, { order, effect }, { taskId: context.taskId, key, signal });
    return context.step(name, run, { ...options, ...toTaskOptions(effect.args), cancellable: !shielded });
  }

  async #runChild({ name, kind, undo, body }: Child, last: unknown): Promise<unknown> {
    const { context, order } = this.#options;
    const payload = kind === 'workflow' ? { workflow: toWorkflow({ order, body }) } : { order, body, last };
    const handler = kind === 'workflow' ? 'workflow:order' : `order-${kind}`;
    return (await context.submit(handler, payload, { childKey: name, ...this.#toUndo(name, undo) })).result();
  }

  #toUndo(name: string, script: number | undefined) {
    const { order, recorder } = this.#options;
    const call = { order, place: `${name}-undo`, script, ms: 20 };
    const undo = (_: unknown, step: UndoContext) =>
      recorder.provider.undo(step.stepKey, { ...call, key: step.idempotencyKey, signal: step.signal });
    return script === undefined ? {} : { undo };
  }
}
