/* The work of an order as a workflow. Each task uses its id as its idempotency key, as the manual advises. */
import { invariant } from '@reeve/base';
import type { WorkflowDefinition } from '@reeve/sdk';
import type { Child, Effect, Order, Work } from './order.ts';

const TIMEOUT_MS = 300;

export interface EffectJob {
  readonly order: string;
  readonly effect: Effect;
}

export interface UndoJob {
  readonly order: string;
  readonly place: string;
  readonly script: number;
  /** The id of the task to undo. */
  readonly reference: string;
}

interface WorkflowOptions {
  /** Whether this is the corrected definition of the second release. */
  readonly isNew?: boolean;
  readonly onFailure?: 'stop' | 'cancel' | 'continue' | undefined;
}

/** What a step needs: `after`, `fallbackFor` and the like. */
type Needs = Readonly<Record<string, unknown>>;

export function toCallName({ name, args }: Effect, isNew: boolean): string {
  return args.renamed && isNew ? `${name}-renamed` : name;
}

export function toTaskOptions({ calls, undo, retries = 0 }: Pick<Effect['args'], 'calls' | 'undo' | 'retries'>) {
  return { retries, backoff: 10, ...(`${calls}${undo}`.includes('4') && { timeout: TIMEOUT_MS }) };
}

export function toWorkflow(
  order: Order,
  { isNew = false, onFailure = 'stop' }: WorkflowOptions = {},
): WorkflowDefinition {
  const builder = new Builder(order.order, isNew);
  builder.addInOrder(order.body, builder.join('start', {}));
  return { version: 3, onFailure, steps: builder.steps } as WorkflowDefinition;
}

class Builder {
  readonly steps: Record<string, object> = {};
  readonly #order: string;
  readonly #isNew: boolean;

  constructor(order: string, isNew: boolean) {
    this.#order = order;
    this.#isNew = isNew;
  }

  /** Each of these methods returns the step that the next work follows. */
  addInOrder(body: readonly Work[], after: string): string {
    return body.reduce((last, work) => this.#add(work, last), after);
  }

  join(name: string, needs: Needs): string {
    return this.#put(name, { ...needs, sleep: 1 });
  }

  #put(name: string, step: object): string {
    this.steps[name] = step;
    return name;
  }

  #add(work: Work, after: string): string {
    const { name } = work;
    if (work.op === 'child' || !('body' in work)) return this.#addTask(work, { after });
    const { op, args, body } = work;
    const wait = { after, signal: name, timeout: args.waitMs ?? 300 };
    if (op === 'sleep') return this.#put(name, { after, sleep: args.ms ?? 1 });
    if (op === 'approval') return this.#put(name, wait);
    if (op === 'all') return this.join(name, { after: [after, ...body.map((one) => this.#add(one, after))] });
    if (work.op === 'guard') {
      const last = this.addInOrder(body, after);
      this.#addTask(work.refund, { after: last, run: 'unsuccessful' });
      return last;
    }
    invariant(op === 'choice' || op === 'fallback', `a workflow has no ${op}`);
    const branches: string[] = [];
    for (const branch of body as readonly (Effect | Child)[]) {
      const replaced = op === 'choice' && branches.length > 0 ? name : branches.at(-1);
      const needs = replaced ? { fallbackFor: replaced } : { after: op === 'choice' ? this.#put(name, wait) : after };
      branches.push(this.#addTask(branch, needs));
    }
    return branches.length === 1 ? (branches[0] as string) : this.join(`${name}-paid`, { afterAny: branches });
  }

  #addTask(work: Effect | Child, needs: Needs): string {
    const order = this.#order;
    const [name, script] =
      work.op === 'child' ? [work.name, work.undo] : [toCallName(work, this.#isNew), work.args.undo];
    const isRepeatable = work.op !== 'child' && work.args.repeatable;
    this.#put(name, { ...needs, ...(isRepeatable && { repeatable: true }), task: this.#toTask(work) });
    if (script === undefined) return name;
    const payload = { order, place: `${work.name}-undo`, script, reference: { $from: `steps.${name}.taskId` } };
    const task = { handler: 'order-undo', payload, ...toTaskOptions({ undo: script }) };
    this.#put(`${name}-undo`, { undoes: name, task });
    return name;
  }

  #toTask(work: Effect | Child): object {
    const order = this.#order;
    if (work.op !== 'child')
      return { handler: 'order-effect', payload: { order, effect: work }, ...toTaskOptions(work.args) };
    const { kind, body } = work;
    if (kind !== 'workflow') return { handler: `order-${kind}`, payload: { order, body } };
    return { handler: 'workflow:order', payload: { workflow: toWorkflow({ order, body }, { isNew: this.#isNew }) } };
  }
}
