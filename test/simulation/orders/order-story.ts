/* A customer places an order, and an operator cancels and retries it. Both use only the SDK. */
import { codeOf, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Reeve, TaskId, TaskStatus } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from '../workloads/client.ts';
import { compileOrder, flatten, hasCodeChange, KINDS, type Order, type OrderInstruction } from './order.ts';
import type { Override } from './provider.ts';
import { toWorkflow } from './workflow.ts';

/** An order that waits for other code is cancelled after this long. */
const PATIENCE_MS = 5_000;
const LOOK_MS = 130;
const LOOKS_MAX = 4;

/** The answers that an operator or a customer may get from a healthy cluster. */
const ANSWERS = ['retry_refused', 'task_finished', 'task_not_finished', 'task_not_resumable', 'wait_closed'];

/** By the digits of `ways`. `all` selects every order by a filter, and `child` retries a failed child first. */
const WAYS = ['id', 'id', 'filter', 'all', 'twice', 'child'] as const;

/** By the digits of `flags`, and by `override`. `corrected` passes the workflow of the second release. */
const FLAGS = [
  'none',
  'none',
  'keep',
  'repeatCaught',
  'from',
  'fresh',
  'from force',
  'fresh force',
  'corrected',
] as const;

type Flag = (typeof FLAGS)[number];

const CHOICES = {
  task: [0],
  kind: [0, 0, 0, 0, 1, 2, 2],
  onFailure: [0, 0, 1, 2],
  retries: [0, 0, 0, 1],
  /** One digit for each manual retry. */
  ways: [111, 111, 111, 11, 121, 212, 222, 311, 131, 411, 141, 511, 1111],
  flags: [...Array<number>(20).fill(1), 2, 12, 3, 4, 14, 41, 5, 15, 51, 6, 7, 8, 18],
  /** The flag with which the operator answers a refusal. */
  override: [0, 0, 0, 2, 2, 2, 3, 4, 5, 6, 7],
  from: [0, 0, 1, 2],
  waitMs: [0, 0, 30, 700],
  cancelRun: [0, 0, 0, 1, 1, 2],
  cancelMs: [1, 10, 20, 35, 60, 100, 160, 400],
  force: [0, 0, 0, 0, 1],
  /** One digit for each run: the customer stays silent (1), answers a wait (2), or sends a plain signal (3). */
  answers: [2222, 2121, 1212, 1222, 3333, 3131, 1313],
} as const;

type Params = Readonly<Record<keyof typeof CHOICES, number>>;

interface OrderContext {
  readonly client: Client;
  readonly program: readonly OrderInstruction[];
}

export const ORDER_ACTIONS = {
  order: actionsOn<OrderContext, Promise<unknown>>()(CHOICES, async ({ client, program }, params) => {
    const kind = KINDS[params.kind] ?? 'durable';
    const order = { order: `${params.task}`, body: compileOrder(program, kind) };
    const taskId = await submit(client.reeve, order, params);
    client.recorder.orders.set(taskId, order);
    const desk = new Desk(client, { ...order, taskId }, params);
    await desk.attend();
    await desk.finishStragglers();
  }),
} as const;

const toDigit = (digits: number, at: number) => Number(String(digits)[at] ?? 1);

const toOnFailure = ({ onFailure }: Params) => (['stop', 'cancel', 'continue'] as const)[onFailure];

async function submit(reeve: Reeve, order: Order, params: Params): Promise<TaskId> {
  const options = { tags: { order: order.order, shop: 'all' } };
  const kind = KINDS[params.kind] ?? 'durable';
  if (kind !== 'workflow')
    return (await reeve.submit(`order-${kind}`, order, { ...options, retries: params.retries, backoff: 10 })).taskId;
  const workflow = toWorkflow(order, { onFailure: toOnFailure(params) });
  return (await reeve.workflows.submit('order', workflow, null, options)).taskId;
}

/** `from` may name a step that no run has reached. */
const isUnknownStep = (error: unknown) =>
  codeOf(error) === 'invalid_argument' && messageOf(error).startsWith('Unknown step');

/** Resolves to the code of an expected refusal. */
function toAnswer(call: Promise<unknown>): Promise<string | undefined> {
  return call.then(
    () => undefined,
    (error: unknown) =>
      ANSWERS.includes(codeOf(error) ?? '') || isUnknownStep(error) ? codeOf(error) : Promise.reject(error),
  );
}

class Desk {
  readonly #reeve: Reeve;
  readonly #recorder: Recorder;
  readonly #order: Order & { readonly taskId: TaskId };
  readonly #params: Params;

  constructor({ reeve, recorder }: Client, order: Order & { readonly taskId: TaskId }, params: Params) {
    this.#reeve = reeve;
    this.#recorder = recorder;
    this.#order = order;
    this.#params = params;
  }

  async attend(): Promise<void> {
    const { ways, flags, override, waitMs } = this.#params;
    for (let run = 0; ; run += 1) {
      const { outcome } = await this.#follow(run);
      const flag = FLAGS[toDigit(flags, run)] ?? 'none';
      if (outcome === 'succeeded' && run > 0) this.#recorder.provider.count('recovered');
      if (run === String(ways).length || (outcome === 'succeeded' && !/from|fresh/.test(flag))) return;
      await sleep(waitMs);
      const way = WAYS[toDigit(ways, run)] ?? 'id';
      if ((await this.#retry(way, flag)) !== 'retry_refused') continue;
      if (override === 0 || (await this.#retry(way, FLAGS[override] ?? 'none')) === 'retry_refused') return;
    }
  }

  /** The child of a plain parent can outlive the order, and wait for other code. */
  async finishStragglers(): Promise<void> {
    const find = () =>
      this.#recorder.ledger.unfinished.values().find(({ spec }) => spec.tags?.order === this.#order.order);
    for (let task = find(); task !== undefined; task = find()) await this.#finish(task.id as TaskId, this.#order);
  }

  async #follow(run: number): Promise<TaskStatus> {
    const { cancelRun, cancelMs, force, answers } = this.#params;
    const finished = this.#finish(this.#order.taskId, this.#order);
    const isOver = finished.then(() => true);
    const cancel = async () => {
      if (await Promise.race([isOver, sleep(cancelMs)])) return;
      if (force) this.#recorder.provider.note(this.#order.order, { kind: 'override', override: 'skip-undos' });
      await toAnswer(this.#reeve.task(this.#order.taskId).cancel({ force: force === 1 }));
    };
    await Promise.all([cancelRun === run + 1 && cancel(), this.#answer(toDigit(answers, run), isOver)]);
    return finished;
  }

  async #finish(taskId: TaskId, { body }: Order): Promise<TaskStatus> {
    const task = this.#reeve.task(taskId);
    const finished = task.finished();
    if (hasCodeChange(body) && !(await Promise.race([finished, sleep(PATIENCE_MS)])))
      await toAnswer(task.cancel({ cascade: true }));
    return finished;
  }

  async #answer(how: number, isOver: Promise<boolean>): Promise<void> {
    if (how === 1 || !flatten(this.#order.body).some(({ op }) => op === 'choice' || op === 'approval')) return;
    const task = this.#reeve.task(this.#order.taskId);
    for (let looks = 0; looks < LOOKS_MAX && !(await Promise.race([isOver, sleep(LOOK_MS)])); looks += 1) {
      for (const wait of (await task.describe()).waits ?? [])
        await toAnswer(task.sendSignal(wait.signals[0] ?? '', null, how === 2 ? { wait } : {}));
    }
  }

  /** Resolves to the code of a refusal. */
  async #retry(way: (typeof WAYS)[number], flag: Flag): Promise<string | undefined> {
    const { provider } = this.#recorder;
    if (way === 'child') await this.#retryChild();
    const at = this.#recorder.now();
    const send = () => toAnswer(this.#send(way, flag));
    const answers = await Promise.all(way === 'twice' ? [send(), send()] : [send()]);
    const answer = answers.includes(undefined) ? undefined : answers[0];
    provider.count(answer ?? (flag === 'none' ? 'plain retry' : 'retry with a flag'));
    this.#recorder.trace('$$', `order ${this.#order.order}: retry by ${way} with ${flag}: ${answer ?? 'accepted'}`);
    const override = this.#toOverride(flag);
    if (answer === undefined && override) provider.note(this.#order.order, { kind: 'override', override }, at);
    return answer;
  }

  #toOverride(flag: Flag): Override | undefined {
    if (flag === 'none' || flag === 'corrected') return undefined;
    if (flag === 'from' || flag === 'fresh') return 'repeat';
    // `keep` also lets changed code skip recorded work, and a plain parent run the children again that have had a fallback.
    const { body } = this.#order;
    const hasPlain =
      KINDS[this.#params.kind] === 'plain' || flatten(body).some((work) => 'kind' in work && work.kind === 'plain');
    const hasFallback = flatten(body).some(({ op }) => op === 'fallback');
    return flag === 'keep' && !hasCodeChange(body) && !(hasPlain && hasFallback) ? 'keep' : 'anything';
  }

  async #send(way: (typeof WAYS)[number], flag: Flag): Promise<unknown> {
    const { taskId, order } = this.#order;
    const { tasks, workflows } = this.#reeve;
    const options = this.#toOptions(flag);
    if (flag === 'corrected' && KINDS[this.#params.kind] === 'workflow') {
      const workflow = toWorkflow(this.#order, { isNew: true, onFailure: toOnFailure(this.#params) });
      return workflows.retry(taskId, { workflow });
    }
    if (way !== 'filter' && way !== 'all') return this.#reeve.task(taskId).retry(options);
    const isForAll = way === 'all' && flag === 'none';
    const filter = { tags: isForAll ? { shop: 'all' } : { order }, state: ['failed', 'cancelled', 'lost'] } as const;
    const runs = this.#countRuns();
    const call = { start: this.#recorder.now(), hasFlag: Object.keys(options).length > 0 };
    this.#recorder.bulkRetries.push(call);
    // The clocks of the workers may be ahead.
    await tasks
      .retry(filter, { ...options, upTo: Date.now() + 60_000 })
      .finally(() => Object.assign(call, { end: this.#recorder.now() }));
    if (isForAll)
      await Promise.all([...this.#recorder.orders].map(([id, other]) => id !== taskId && this.#finish(id, other)));
    if (this.#countRuns() === runs)
      throw new SimulationError('retry_refused', 'The bulk retry has left the order out.');
    return undefined;
  }

  #countRuns(): number | undefined {
    return this.#recorder.ledger.tasks.get(this.#order.taskId)?.runs.length;
  }

  #toOptions(flag: Flag) {
    const names = (KINDS[this.#params.kind] === 'plain' ? [] : this.#order.body).flatMap((work) =>
      'cover' in work && !work.args.child && !work.args.renamed ? work.name : [],
    );
    const from = names[this.#params.from] ?? names[0];
    return {
      ...(flag === 'keep' && { keep: true }),
      ...(flag === 'repeatCaught' && { repeatCaught: true }),
      ...(flag.startsWith('fresh') && { fresh: true }),
      ...(flag.startsWith('from') && (from === undefined ? { fresh: true } : { from })),
      ...(flag.endsWith('force') && { force: true }),
    };
  }

  /** Only a durable parent or a workflow can tell that it has built on the failure of its child. */
  async #retryChild(): Promise<void> {
    const { taskId } = this.#order;
    const child = [...this.#recorder.ledger.tasks.values()].findLast(
      ({ spec, runs }) => spec.parent === taskId && runs.at(-1)?.status?.outcome === 'failed',
    );
    if (child === undefined || KINDS[this.#params.kind] === 'plain') return;
    const answer = await toAnswer(this.#reeve.task(child.id).retry());
    this.#recorder.trace('$$', `order ${this.#order.order}: retry of the child ${child.id}: ${answer ?? 'accepted'}`);
    if (answer === undefined) await this.#finish(child.id as TaskId, this.#order);
  }
}
