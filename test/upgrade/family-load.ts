import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { newTaskId, type Reeve, type WorkflowDefinition } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import { findStepFaults, readEffects, type WasInterrupted } from './effects.ts';

const ROUND_MS = 5_000;
/** Each workflow is approved this many rounds after its submit, by then usually while it is suspended. */
const APPROVAL_ROUNDS = 3;
const FINISH_DEADLINE_MS = 120_000;
const RETRIES = { retries: 3, backoffMs: 50 } as const;
const ITEMS = ['pick-1', 'pick-2', 'pick-3'];
const BILLING = ['open', 'tax', 'total', 'close'];
/** The effects of each kind of family. Its result lists them too. */
const EFFECTS = {
  workflow: ['list', ...ITEMS, ...BILLING, 'declare', 'clear', 'ship'],
  durable: BILLING,
} as const;
/** These fail while their family is broken: an item, the child of a durable task, and a step of a nested workflow. */
const FRAGILE = ['pick-2', 'total', 'clear'];

export interface FamilyLoadOptions {
  /** The clients, which submit in turn. */
  readonly programs: readonly Reeve[];
  /** The directory where steps and children record their effects. */
  readonly directory: string;
}

interface Family {
  readonly taskId: string;
  readonly kind: keyof typeof EFFECTS;
  /** Whether it fails until it is retried. */
  readonly isBroken: boolean;
}

/** Runs workflows at a fixed rate, and holds other families across the steps of an upgrade. Releases from 1.2 on can run them. */
export class FamilyLoad {
  readonly #options: FamilyLoadOptions;
  readonly #families: Family[] = [];
  readonly #faults: string[] = [];
  readonly #sending: Promise<void>;
  #isRunning = true;

  constructor(options: FamilyLoadOptions) {
    this.#options = options;
    this.#sending = this.#run().catch((error) => void this.#faults.push(`the family load failed: ${error}`));
  }

  /** The roots that have only one run. */
  get taskIds(): readonly string[] {
    return this.#families.filter(({ isBroken }) => !isBroken).map(({ taskId }) => taskId);
  }

  /**
   * Brings a workflow and a durable parent to a failure, and another two to a wait for a signal. Returns a function that
   * retries and approves them through a client, and waits until they have finished.
   */
  async hold(submitter: Reeve): Promise<(program: Reeve) => Promise<void>> {
    const plans = (['workflow', 'durable'] as const).flatMap((kind) =>
      [true, false].map((isBroken) => ({ kind, isBroken })),
    );
    const families = await Promise.all(plans.map((plan) => this.#submit(submitter, plan)));
    await this.#forEach(families, 'reach its failure or wait', (family) => untilHeld(submitter, family));
    return (program) =>
      this.#forEach(families, 'resume', async ({ taskId, isBroken }) => {
        const task = program.task(taskId);
        if (isBroken) {
          rmSync(this.#toBrokenPath(taskId));
          await task.retry();
        }
        await task.sendSignal('approve', 'approved');
        await task.finished({ timeoutMs: FINISH_DEADLINE_MS });
      });
  }

  /** Stops submitting, waits for every family, and returns the violations. */
  async finish(reader: Reeve, wasInterrupted: WasInterrupted): Promise<readonly string[]> {
    this.#isRunning = false;
    await this.#sending;
    await this.#forEach(this.#families, 'succeed', async ({ taskId, kind }) => {
      const status = await reader.task(taskId).finished({ timeoutMs: FINISH_DEADLINE_MS });
      if (!isDeepStrictEqual([status.result].flat(3), [...EFFECTS[kind], 'approved']))
        this.#faults.push(`${kind} ${taskId}: ${JSON.stringify(status)}`);
    });
    const effects = readEffects(this.#options.directory);
    const findFaults = ({ taskId, kind }: Family) =>
      findStepFaults({ taskId, names: EFFECTS[kind] }, effects, wasInterrupted);
    return [...this.#faults, ...this.#families.flatMap(findFaults)];
  }

  async #forEach(families: readonly Family[], goal: string, act: (family: Family) => Promise<void>): Promise<void> {
    await Promise.all(
      families.map((family) =>
        act(family).catch((error) => this.#faults.push(`${JSON.stringify(family)} did not ${goal}: ${error}`)),
      ),
    );
  }

  async #run(): Promise<void> {
    const { programs } = this.#options;
    const programOf = (turn: number) => programs[turn % programs.length] as Reeve;
    const submitted: Family[] = [];
    let approved = 0;
    const approveUpTo = async (count: number) => {
      for (; approved < count; approved += 1) {
        // The approver changes half as often as the submitter, so that every pair of clients occurs.
        const approver = programOf(Math.floor(approved / programs.length));
        await approver.task((submitted[approved] as Family).taskId).sendSignal('approve', 'approved');
      }
    };
    while (this.#isRunning) {
      submitted.push(await this.#submit(programOf(submitted.length), { kind: 'workflow', isBroken: false }));
      await approveUpTo(submitted.length - APPROVAL_ROUNDS);
      // This sleep sets the rate of the load.
      await sleep(ROUND_MS);
    }
    await approveUpTo(submitted.length);
  }

  async #submit(program: Reeve, plan: Omit<Family, 'taskId'>): Promise<Family> {
    const id = newTaskId();
    if (plan.isBroken) writeFileSync(this.#toBrokenPath(id), JSON.stringify(FRAGILE));
    const ledger = { directory: this.#options.directory, root: id };
    if (plan.kind === 'workflow') await program.workflows.submit('shipment', buildShipment(ledger), null, { id });
    else await program.submit('bill', { ...ledger, needsApproval: true }, { id, ...RETRIES });
    const family = { taskId: id, ...plan };
    this.#families.push(family);
    return family;
  }

  #toBrokenPath(taskId: string): string {
    return join(this.#options.directory, `${taskId}.broken`);
  }
}

async function untilHeld(program: Reeve, { taskId, isBroken }: Family): Promise<void> {
  const isHeld = async () => {
    const { state, retry } = await program.task(taskId).describe();
    return isBroken ? state === 'failed' : state === 'waiting' && retry?.suspended?.signals?.includes('approve');
  };
  await eventually(isHeld, {
    what: `it has ${isBroken ? 'failed' : 'been suspended'}`,
    deadlineMs: FINISH_DEADLINE_MS,
  });
}

/** It has no `version`, because released clients and workers must be able to run it. */
function buildShipment(ledger: { readonly directory: string; readonly root: string }): WorkflowDefinition {
  const toTask = (name: unknown, handler = 'effect') => ({ handler, payload: { ...ledger, name }, ...RETRIES });
  const customs = {
    steps: { declare: { task: toTask('declare') }, clear: { after: 'declare', task: toTask('clear') } },
    result: [{ $from: 'declare' }, { $from: 'clear' }],
  };
  return {
    onFailure: 'continue',
    steps: {
      list: { task: toTask('list') },
      pick: { after: 'list', each: ITEMS, parallel: 2, task: toTask({ $from: 'item' }) },
      bill: { after: 'list', task: toTask(null, 'bill') },
      customs: { after: 'list', task: { handler: 'workflow:customs', payload: { workflow: customs } } },
      approve: { after: ['pick', 'bill', 'customs'], signal: 'approve' },
      ship: { after: 'approve', task: toTask('ship') },
    },
    result: ['list', 'pick', 'bill', 'customs', 'ship', 'approve.payload'].map((path) => ({ $from: path })),
  };
}
