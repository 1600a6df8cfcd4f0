import { inspect } from 'node:util';
import { World } from '@reeve/simulator';
import { COLLECTION_MS, type SimulatedStore, STORE_FAULTS } from './blobs/simulated-store.ts';
import { checkApprovals } from './checkers/approvals.ts';
import { checkConnections, checkProbes } from './checkers/bandwidth.ts';
import { checkHistory } from './checkers/check-history.ts';
import { checkCodeChanges } from './checkers/code-changes.ts';
import { checkCounts } from './checkers/counts.ts';
import { checkBreaker } from './checkers/limits/breakers.ts';
import { checkBundles } from './checkers/limits/bundles.ts';
import { checkFairness } from './checkers/limits/fairness.ts';
import { checkGrants } from './checkers/limits/grants.ts';
import { checkHandlerStarts, checkRates } from './checkers/limits/rates.ts';
import { checkStepLimits } from './checkers/limits/step-limits.ts';
import { checkTurns } from './checkers/limits/turns.ts';
import { checkConversations, checkLoops } from './checkers/loops.ts';
import { checkNotices } from './checkers/notices.ts';
import { checkPins } from './checkers/pins.ts';
import { checkRepairs } from './checkers/repairs.ts';
import { checkRetain } from './checkers/retain.ts';
import { checkSignalAudit } from './checkers/signal-audit.ts';
import { checkStops } from './checkers/stops.ts';
import { checkSwarm } from './checkers/swarm/check-swarm.ts';
import { listPairs } from './checkers/swarm/coverage.ts';
import { type Evidence, listSubjects } from './checkers/swarm/subject.ts';
import { Calm } from './checkers/swarm/timing.ts';
import { Cluster, type Node } from './cluster.ts';
import { checkEvents } from './events/check-events.ts';
import { COORDINATOR_FAULTS, EXIT_FAULTS, FAULTS, LINK_FAULTS } from './faults.ts';
import { type Call, type Commit, isHanging, type Violation } from './history.ts';
import { checkLedger } from './orders/check-ledger.ts';
import type { OrderInstruction } from './orders/order.ts';
import { ORDER_ACTIONS } from './orders/order-story.ts';
import { noteOutcomes } from './orders/outcomes.ts';
import { checkOutbox } from './outbox/check-outbox.ts';
import { formatStep, isKeyOf, nodeNames, type Plan, type Step } from './plan.ts';
import { Recorder } from './recorder.ts';
import { runUntil } from './runtime/event-loop.ts';
import { listConnectTimes } from './runtime/socket.ts';
import { forceWholeReads } from './runtime/whole-reads.ts';
import type { Setup } from './setup.ts';
import { OPERATOR_ACTIONS, Operator } from './swarm/operator.ts';
import type { Program } from './swarm/program.ts';
import type { Client } from './workloads/client.ts';
import { TOOLS_WORKER } from './workloads/releases.ts';
import { STORIES } from './workloads/stories.ts';

/** How long the cluster has after the last step to finish all tasks and clean up. No process is restarted to help it. */
const RECOVERY_MS = 30_000;
const STARTUP_MS = 10_000;
/** The cluster must stay idle for this long, so that late duplicate writes and starts are seen. */
const QUIET_MS = 3_000;

/** Generated tasks may queue up behind each other, so they get more time as long as some of them progress. */
const RECOVERY_ROUNDS_MAX = 20;
/** A fault may disturb the cluster for a session timeout before a process reconnects, and for this long after it ends. */
const DISTURBANCE_MS = { before: 2_000, after: 3_500 };

const NODE_FAULTS = { ...LINK_FAULTS, ...EXIT_FAULTS };

/** A relay keeps reporting while it is idle. */
const isWork = ({ changes: [first] }: Commit) => !first?.path.endsWith('/shop/report');

export interface RunResult {
  readonly violations: readonly Violation[];
  readonly fingerprint: string;
  readonly tasks: number;
  readonly virtualMs: number;
  /** The pairs of features that acted on one generated task. */
  readonly pairs: readonly string[];
  /** How often orders were charged, retried, refused and so on. */
  readonly tally: Readonly<Record<string, number>>;
}

/** Runs a plan in virtual time and checks its history. Runs must not overlap. */
export async function runPlan(plan: Plan, trace?: (line: string) => void): Promise<RunResult> {
  const run = new Run(plan.setup, trace);
  const { recorder, world } = run;
  const onCrash = (error: unknown) => recorder.report({ rule: 'crash', message: inspect(error) });
  process.on('unhandledRejection', onCrash).on('uncaughtException', onCrash);
  const restoreReads = plan.setup.wholeReads === 1 ? forceWholeReads() : undefined;
  try {
    if (await run.start()) await run.perform(plan.steps);
    else recorder.report({ rule: 'startup', message: `the cluster was not ready after ${STARTUP_MS} ms` });
  } finally {
    restoreReads?.();
    process.off('unhandledRejection', onCrash).off('uncaughtException', onCrash);
  }
  for (const { rule, message } of world.violations) recorder.report({ rule, message });
  for (const violation of checkHistory(recorder.ledger, recorder.history)) recorder.report(violation);
  for (const violation of checkApprovals(recorder.approvalRuns)) recorder.report(violation);
  for (const violation of checkFairness(recorder.history.commits)) recorder.report(violation);
  const { violations, ledger, history } = recorder;
  for (const violation of checkCodeChanges(recorder.deployments.passes, { ledger, commits: history.commits }))
    recorder.report(violation);
  for (const violation of checkRepairs(recorder.repairEffects, history.calls)) recorder.report(violation);
  for (const violation of checkRates(ledger.tasks, history.commits)) recorder.report(violation);
  const faults = plan.steps.filter(({ action }) => isKeyOf(FAULTS, action) || isKeyOf(STORE_FAULTS, action));
  if (faults.length === 1 && faults[0]?.action === 'partition') {
    for (const violation of checkHandlerStarts(ledger.tasks, recorder.observations.passes)) recorder.report(violation);
  }
  for (const violation of ledger.journals.findLeftovers(ledger.tasks)) recorder.report(violation);
  for (const violation of checkLoops(recorder.loops, ledger, history.commits)) recorder.report(violation);
  for (const violation of checkConversations(recorder.conversations, ledger, history.commits))
    recorder.report(violation);
  for (const outage of recorder.outages) {
    const evidence = { tasks: ledger.tasks, commits: history.commits, hasFaults: faults.length > 0 };
    for (const violation of checkBreaker(outage, evidence)) recorder.report(violation);
  }
  for (const violation of checkGrants(history.commits)) recorder.report(violation);
  for (const violation of checkTurns(ledger)) recorder.report(violation);
  for (const violation of checkCounts(ledger, history.commits)) recorder.report(violation);
  for (const violation of checkPins(recorder.pins, ledger.tasks, history)) recorder.report(violation);
  for (const violation of checkRetain(ledger, plan.setup.retainMax)) recorder.report(violation);
  for (const violation of checkSignalAudit(history.commits)) recorder.report(violation);
  for (const violation of checkBundles(recorder.ledger, recorder.bulkCalls)) recorder.report(violation);
  for (const violation of checkOutbox(recorder.outbox, history.commits)) recorder.report(violation);
  for (const violation of checkEvents(recorder.emitted, history.commits)) recorder.report(violation);
  noteOutcomes(recorder);
  for (const violation of checkLedger(recorder.provider.ledger)) recorder.report(violation);
  for (const violation of checkNotices(history.commits)) recorder.report(violation);
  for (const violation of checkStops(history.commits, run.findCleanStops(plan.steps))) recorder.report(violation);
  for (const violation of checkProbes(ledger.tasks, history)) recorder.report(violation);
  if (plan.setup.linkKBps > 0 && faults.every(({ action }) => isKeyOf(EXIT_FAULTS, action))) {
    for (const violation of checkConnections(run.nodes)) recorder.report(violation);
  }
  const evidence = run.collectEvidence(plan.steps);
  for (const violation of checkSwarm(evidence)) recorder.report(violation);
  const { clockSkewMs } = plan.setup;
  for (const violation of checkStepLimits({
    ...evidence,
    tries: recorder.stepTries,
    commits: history.commits,
    clockSkewMs,
  }))
    recorder.report(violation);
  if (plan.setup.blobs === 1) {
    await runUntil(world, () => false, COLLECTION_MS);
    recorder.blobs.checkLeftovers();
  }
  return {
    violations,
    fingerprint: recorder.fingerprint(),
    tasks: ledger.tasks.size,
    virtualMs: world.timeline.nowMs,
    pairs: listPairs(evidence),
    tally: recorder.provider.tally,
  };
}

class Run {
  readonly world: World;
  readonly recorder: Recorder;
  readonly #setup: Setup;
  readonly #cluster: Cluster;
  readonly #operator: Operator;
  readonly #openSteps = new Set<Step>();
  #readyAtMs = 0;
  #store: SimulatedStore | undefined;

  constructor(setup: Setup, trace: ((line: string) => void) | undefined) {
    const ensemble = { participants: setup.coordinators, observers: 0, clients: 0, syncMs: 1 };
    const limits = { counterRollAt: 2 ** 31, recentEntriesMax: 1_000, learnerBacklogBytesMax: 1e7 };
    this.#setup = setup;
    this.recorder = new Recorder(() => this.world.timeline.nowMs, trace);
    this.world = new World(
      { seed: setup.seed, lastsMs: 0, ...ensemble, ...limits },
      { onCommit: (txn) => this.recorder.commit(txn) },
    );
    this.#cluster = new Cluster(this.world, setup, this.recorder);
    this.#operator = new Operator(this.#cluster, this.recorder, setup);
  }

  get nodes(): Iterable<Node> {
    return this.#cluster.nodes.values();
  }

  /** Starts the coordinators, the masters, and then the workers and clients. Returns whether all of them came up. */
  async start(): Promise<boolean> {
    const { world } = this;
    const cluster = this.#cluster;
    const add = (...kinds: readonly Parameters<typeof nodeNames>[1][]) => {
      for (const name of kinds.flatMap((kind) => nodeNames(this.#setup, kind))) cluster.add(name);
    };
    const isUp = () => [...cluster.nodes.values()].every((node) => (node.shutdown ?? node.client) !== undefined);
    world.passUntil(() => world.leader !== undefined, STARTUP_MS);
    cluster.configure(() => add('masters'));
    await runUntil(world, () => this.recorder.ledger.sessions.primaryName !== undefined, STARTUP_MS);
    if (this.#setup.blobs === 1) {
      this.#store = cluster.addStore();
      await runUntil(world, () => this.#store?.isReady === true, STARTUP_MS);
    }
    add('workers', 'clients', 'relays');
    if (this.#setup.releases === 1) cluster.add(TOOLS_WORKER);
    return (await runUntil(world, isUp, STARTUP_MS)) === 'done';
  }

  async perform(steps: readonly Step[]): Promise<void> {
    const { world, recorder } = this;
    const { ledger, history } = recorder;
    this.#readyAtMs = world.timeline.nowMs;
    for (const step of steps) {
      this.#openSteps.add(step);
      world.timeline.after(step.atMs, () => this.#begin(step));
    }
    // A frozen coordinator commits nothing, so its silence does not show that the cluster is idle.
    const thawedMs = Math.max(
      0,
      ...steps.map(({ action, atMs, params }) => (action === 'freeze' ? this.#readyAtMs + atMs + (params.ms ?? 0) : 0)),
    );
    const isIdle = () =>
      this.#openSteps.size + ledger.unfinished.size + ledger.transient.size === 0 &&
      ledger.sessions.hasPrimary &&
      recorder.observations.readings.every(({ end }) => end !== undefined) &&
      world.timeline.nowMs > Math.max(thawedMs, history.commits.findLast(isWork)?.atMs ?? 0) + QUIET_MS;
    let result = await runUntil(world, isIdle, Math.max(0, ...steps.map(({ atMs }) => atMs)) + RECOVERY_MS);
    const isRecent = ({ start }: Pick<Call, 'start'>) => start.atMs > world.timeline.nowMs - RECOVERY_MS;
    // A story that retries a slow workflow several times begins new work after its step.
    const isProgressing = () =>
      recorder.observations.passes.some((pass) => isRecent(pass.executions.at(-1) ?? pass)) ||
      recorder.stepTries.some(isRecent) ||
      recorder.outages.some(({ calls }) => calls.some(({ end }) => isRecent({ start: end }))) ||
      recorder.provider.ledger.some(({ at }) => isRecent({ start: at })) ||
      history.calls.some((call) => call.method === 'retry' && call.error === undefined && isRecent(call));
    for (let round = 1; result === 'timeout' && round < RECOVERY_ROUNDS_MAX && isProgressing(); round += 1)
      result = await runUntil(world, isIdle, RECOVERY_MS);
    if (result === 'busy-loop')
      recorder.report({ rule: 'busy-loop', message: 'a process keeps running without waiting' });
    if (!ledger.sessions.hasPrimary) recorder.report({ rule: 'progress', message: 'no master is primary' });
    if (ledger.unfinished.size > 0 || history.calls.some(isHanging)) return;
    for (const step of this.#openSteps)
      recorder.report({ rule: 'call-hangs', message: `"${formatStep(step)}" has not ended` });
  }

  collectEvidence(steps: readonly Step[]): Evidence {
    const { ledger, history, observations } = this.recorder;
    const { before, after } = DISTURBANCE_MS;
    const faults = steps
      .filter(({ action }) => isKeyOf(FAULTS, action) || isKeyOf(STORE_FAULTS, action))
      .map(({ atMs, params }) => ({ from: this.#readyAtMs + atMs, lastsMs: params.ms ?? params.downMs ?? 0 }))
      .map(({ from, lastsMs }) => ({ from, to: from + lastsMs + after }));
    // Some faults wait for a request or a write, and each of those ends in a new connection.
    const reconnects = listConnectTimes(this.world)
      .filter((atMs) => atMs > (faults[0]?.from ?? Number.POSITIVE_INFINITY))
      .map((atMs) => ({ from: Math.max(atMs - before, faults[0]?.from ?? 0), to: atMs + after }));
    const recoveries = this.recorder.recoveryTimes.map((atMs) => ({ from: atMs, to: atMs }));
    const drain = faults.length === 1 ? steps.find(({ action }) => action === 'drain') : undefined;
    return {
      ...observations,
      drain: drain && { name: drain.target, atMs: this.#readyAtMs + drain.atMs },
      subjects: listSubjects(ledger, history, observations),
      calm: new Calm([...faults, ...reconnects, ...recoveries], this.world.timeline.nowMs),
      workers: nodeNames(this.#setup, 'workers'),
      masters: ledger.sessions.masters,
      departures: this.#cluster.departures,
      outages: this.#cluster.outages,
      processPauses: steps
        .filter(({ action }) => action === 'pause')
        .map(({ target, atMs, params: { ms = 0 } }) => ({
          name: target,
          from: this.#readyAtMs + atMs,
          to: this.#readyAtMs + atMs + ms,
        })),
      slots: this.#setup.slots,
      retainMax: this.#setup.retainMax,
      tasks: ledger.tasks,
      calls: history.calls,
      hasBlobStore: this.#store !== undefined,
    };
  }

  /** Returns the ids of the stopped workers whose connections the plan never disturbs. The others may really be lost. */
  findCleanStops(steps: readonly Step[]): ReadonlySet<string> {
    const isDisturbed = (name: string) =>
      steps.some(
        ({ action, target }) =>
          isKeyOf(COORDINATOR_FAULTS, action) || (target === name && isKeyOf(LINK_FAULTS, action)),
      );
    return new Set(
      [...this.#cluster.stoppedWorkers].flatMap(([workerId, name]) => (isDisturbed(name) ? [] : [workerId])),
    );
  }

  #begin(step: Step): void {
    const { target, action, params } = step;
    const cluster = this.#cluster;
    const node = cluster.find(target);
    this.recorder.trace('plan', formatStep(step));
    if (isKeyOf(STORIES, action)) return this.#beginStory(step, (client) => STORIES[action].run(client, params));
    if (isKeyOf(OPERATOR_ACTIONS, action)) {
      const context = { operator: this.#operator, program: (step.program ?? []) as Program };
      return this.#beginStory(step, (client) => OPERATOR_ACTIONS[action].run({ ...context, client }, params));
    }
    if (action === 'order') {
      const program = (step.program ?? []) as readonly OrderInstruction[];
      return this.#beginStory(step, (client) => ORDER_ACTIONS.order.run({ client, program }, params));
    }
    this.#openSteps.delete(step);
    if (isKeyOf(COORDINATOR_FAULTS, action)) COORDINATOR_FAULTS[action].run(cluster, params);
    else if (isKeyOf(STORE_FAULTS, action)) this.#store && STORE_FAULTS[action].run(this.#store, params);
    else if (node !== undefined) NODE_FAULTS[action].run({ cluster, node }, params);
  }

  #beginStory(step: Step, story: (client: Client) => Promise<unknown>): void {
    const { process, client } = this.#cluster.find(step.target) ?? {};
    if (client === undefined) return;
    process?.enter(() =>
      story(client)
        .catch((error: unknown) =>
          this.recorder.report({ rule: 'call-failed', message: `"${formatStep(step)}": ${inspect(error)}` }),
        )
        .finally(() => this.#openSteps.delete(step)),
    );
  }
}
