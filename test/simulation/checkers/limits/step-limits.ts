import type { Commit, Moment, Violation } from '../../history.ts';
import { LIMITS, OWN_LIMIT } from '../../settings.ts';
import { type Calm, CLOCK_ERROR_MS, formatMs, positionOf, SLACK_MS, timeOf } from '../swarm/timing.ts';
import { type Claim, readHandler, type Task } from '../task.ts';
import { groupBy } from './groups.ts';
import { type Grant, listPermits, type Permit } from './permits.ts';

/** A waiter that has been overtaken gets its turn within this time. Until then it may only be resuming. */
const OVERTAKEN_MS_MAX = 2_000;
/** With fewer slots, a task whose turn has come may lack a slot for longer. */
const AMPLE_SLOTS = 10;

/** One call of the function of a step with keys. */
export interface StepTry {
  readonly taskId: string;
  readonly fence: number;
  readonly step: string;
  readonly keys: readonly string[];
  readonly start: Moment;
  /** Absent if its process was killed. */
  end?: Moment;
  /** Set if it has thrown `RetryAfter` with a key. */
  hold?: { readonly key: string; readonly ms: number };
}

export interface StepEvidence {
  readonly tries: readonly StepTry[];
  readonly tasks: ReadonlyMap<string, Task>;
  readonly commits: readonly Commit[];
  readonly calm: Calm;
  readonly slots: number;
  readonly clockSkewMs: number;
}

interface Facts extends StepEvidence {
  readonly permits: readonly Permit[];
  readonly grants: readonly Grant[];
  readonly findClaim: (attempt: { readonly taskId: string; readonly fence: number }) => Claim | undefined;
}

/** Checks the limits on steps, except for rates, which `checkRates` does. */
export function* checkStepLimits(evidence: StepEvidence): Generator<Violation> {
  const permits = listPermits(evidence.commits);
  if (permits.length + evidence.tries.length === 0) return;
  const findClaim: Facts['findClaim'] = ({ taskId, fence }) =>
    listClaims(evidence.tasks.get(taskId)).findLast(({ fences }) => fences.includes(fence));
  const facts = { ...evidence, permits, grants: permits.flatMap(({ grants }) => grants), findClaim };
  yield* checkConcurrency(facts);
  yield* checkTries(facts);
  yield* checkHolds(facts);
  yield* checkOrder(facts);
  for (const { taskId, path, deleted } of permits)
    if (deleted === undefined) yield { rule: 'permit-leaked', taskId, message: `${path} was never deleted` };
}

const listClaims = (task: Task | undefined): readonly Claim[] => task?.runs.flatMap(({ claims }) => claims) ?? [];

/** A task with a key uses one slot of it, or one for each of its running steps with that key if those are more. */
function* checkConcurrency({ grants, tasks, findClaim }: Facts): Generator<Violation> {
  const uses = [
    ...grants.map(({ permit, from, to }) => {
      const until = Math.min(positionOf(to), positionOf(findClaim(permit)?.to));
      return { taskId: permit.taskId, keys: permit.record.keys, isStep: true, from, until };
    }),
    ...[...tasks.values()].flatMap((task) =>
      listClaims(task).map(({ from, to }) => {
        return { taskId: task.id, keys: task.spec.keys ?? [], isStep: false, from, until: positionOf(to) };
      }),
    ),
  ];
  for (const { taskId, keys, from } of uses) {
    const current = uses.filter((use) => use.from.position <= from.position && from.position < use.until);
    for (const key of keys.filter((one) => one.startsWith(`${LIMITS.keyFamily}:`))) {
      const ofKey = current.filter((use) => use.keys.includes(key));
      const byTask = [...groupBy(ofKey, (use) => use.taskId).values()];
      const load = byTask.reduce((sum, own) => sum + Math.max(1, own.filter(({ isStep }) => isStep).length), 0);
      if (load > (key === OWN_LIMIT.key ? OWN_LIMIT.limit : LIMITS.perKey))
        yield {
          rule: 'step-concurrency',
          taskId,
          message: `${load} tasks and steps had ${key} at ${formatMs(from.atMs)}`,
        };
    }
  }
}

/** Each try has a grant of its own for as long as it runs, and each grant has a try. */
function* checkTries(facts: Facts): Generator<Violation> {
  const { grants, tries, calm, findClaim } = facts;
  const unused = new Set(grants);
  for (const tried of tries) {
    const { taskId, fence, step, start, end } = tried;
    const grant = [...unused].findLast(
      ({ permit, from }) =>
        permit.taskId === taskId && permit.fence === fence && isOf(permit, step) && from.position < start.position,
    );
    if (grant === undefined) {
      yield { rule: 'step-concurrency', taskId, message: `"${step}" began at ${formatMs(start.atMs)} without a grant` };
      continue;
    }
    unused.delete(grant);
    const freedMs = timeOf(grant.to);
    if (
      positionOf(grant.to) < positionOf(end) &&
      calm.isLate(freedMs, Math.min(timeOf(end), timeOf(findClaim(tried)?.to)))
    )
      yield {
        rule: 'step-concurrency',
        taskId,
        message: `"${step}" lost its permit at ${formatMs(freedMs)}, and ran on`,
      };
    if (calm.isLate(timeOf(end), freedMs))
      yield { rule: 'permit-leaked', taskId, message: `"${step}" kept its permit after ${formatMs(timeOf(end))}` };
  }
  for (const grant of unused) {
    if (isCutOff(grant, facts)) continue;
    const message = `"${grant.permit.record.step}" was charged at ${formatMs(grant.from.atMs)}, and not tried`;
    yield { rule: 'step-charged-twice', taskId: grant.permit.taskId, message };
  }
}

const isOf = ({ record }: Permit, step: string) =>
  step.startsWith('undo ') ? record.step.startsWith('reeve:') : record.step === step;

/** A fault, a cancellation or the deferral of another step may cross a grant. A suspension may not. */
function isCutOff({ permit: { taskId }, from }: Grant, { calm, tries, commits }: Facts): boolean {
  const isNear = (atMs: number) => Math.abs(atMs - from.atMs) < SLACK_MS;
  const isCancellation = ({ atMs, changes }: Commit) =>
    isNear(atMs) && changes.some(({ path }) => path.startsWith('/reeve/cancels/') && path.endsWith(taskId));
  return (
    !calm.covers({ from: from.atMs, to: from.atMs + SLACK_MS }) ||
    tries.some((other) => other.taskId === taskId && other.hold !== undefined && isNear(timeOf(other.end))) ||
    commits.some(isCancellation)
  );
}

function* checkHolds({ tries, calm }: Facts): Generator<Violation> {
  for (const { hold, end } of tries) {
    const from = timeOf(end);
    if (hold === undefined || !calm.covers({ from, to: from + hold.ms })) continue;
    const isHeld = (atMs: number) => atMs > from + CLOCK_ERROR_MS && atMs < from + hold.ms - CLOCK_ERROR_MS;
    for (const { taskId, step, keys, start } of tries) {
      if (keys.includes(hold.key) && isHeld(start.atMs))
        yield {
          rule: 'step-held',
          taskId,
          message: `"${step}" began at ${formatMs(start.atMs)}, while ${hold.key} was held`,
        };
    }
  }
}

/** A step from its first request until its grant, or a plain task from its submit until its first assignment. */
interface Waiter {
  readonly task: Task;
  readonly name: string;
  readonly keys: readonly string[];
  readonly from: number;
  readonly to: number;
}

/** Among those with the same single key, priority and tenant, none starves: tasks and steps are served in order. */
function* checkOrder(facts: Facts): Generator<Violation> {
  if (facts.slots < AMPLE_SLOTS) return;
  const waiters = [...listWaitingSteps(facts), ...listWaitingTasks(facts)].filter(({ keys }) => keys.length === 1);
  const toLine = ({ keys, task: { spec } }: Waiter) => `${keys} ${spec.priority} ${spec.fairnessKey}`;
  for (const line of groupBy(waiters, toLine).values()) {
    for (const { task, name, from, to } of line) {
      const overtakes = (other: Waiter) =>
        other.from > from + SLACK_MS && other.to < to - OVERTAKEN_MS_MAX && facts.calm.covers({ from: other.to, to });
      const other = line.find(overtakes);
      if (other === undefined) continue;
      const message = `${name} waited from ${formatMs(from)} to ${formatMs(to)}, while the later ${other.name} of ${other.task.id} started at ${formatMs(other.to)}`;
      yield { rule: 'step-starved', taskId: task.id, message };
    }
  }
}

/** Leaves out the tasks with keys of their own, which may be unable to resume. Only a suspension keeps a step's place. */
function* listWaitingSteps({ permits, tasks, findClaim }: Facts): Generator<Waiter> {
  for (const own of groupBy(permits, ({ taskId, record }) => `${taskId} ${record.step}`).values()) {
    let from: number | undefined;
    for (const permit of own) {
      const task = tasks.get(permit.taskId) as Task;
      const [grant] = permit.grants;
      from ??= permit.created.atMs;
      if (grant !== undefined && task.spec.keys === undefined)
        yield { task, name: `"${permit.record.step}"`, keys: permit.record.keys, from, to: grant.from.atMs };
      const writes = task.runs.flatMap(({ retryWrites }) => retryWrites);
      const at = writes.findIndex(({ commit }) => commit === findClaim(permit)?.to);
      const { steps = [] } = (writes[at]?.suspended ?? {}) as { readonly steps?: readonly { readonly step: string }[] };
      const next = own[own.indexOf(permit) + 1];
      // The resumption may lose its worker before it has asked again.
      const isCutOff = writes
        .slice(at + 1)
        .some(({ commit, suspended }) => suspended === undefined && commit.position < positionOf(next?.created));
      if (grant !== undefined || isCutOff || !steps.some(({ step }) => step === permit.record.step)) from = undefined;
    }
  }
}

/** The place of a task depends on the clock of its submitter. */
function* listWaitingTasks({ tasks, clockSkewMs, calm }: Facts): Generator<Waiter> {
  for (const task of clockSkewMs === 0 ? tasks.values() : []) {
    const [run] = task.runs;
    const from = run?.start.atMs ?? 0;
    const to = run?.claims[0]?.from.atMs;
    if (readHandler(task) === 'work' && to !== undefined && calm.covers({ from, to: from }))
      yield { task, name: 'the start', keys: task.spec.keys ?? [], from, to };
  }
}
