import { dumpState, firstDifference, listEphemerals } from './checkers/equal-members.ts';
import { checkHistory } from './checkers/history.ts';
import type { Client } from './client.ts';
import { CLIENT_TIMEOUT_MS } from './client.ts';
import { HEALTHY_NETWORK } from './network/network.ts';
import type { Plan } from './plan.ts';
import { runRecoveryChecks } from './recovery/recovery-checks.ts';
import { perform } from './steps.ts';
import type { Violation } from './violation.ts';
import { World, type WorldOptions } from './world.ts';

export interface RunResult {
  readonly violations: readonly Violation[];
  readonly virtualMs: number;
  readonly steps: number;
  /** Acknowledged requests, and epochs that had a leader. Both show whether the run exercised anything. */
  readonly acknowledged: number;
  readonly epochs: number;
  /** A hash of the history: equal for equal plans. */
  readonly fingerprint: string;
}

/** How long after the last fault a write must succeed, and all members must have converged. */
const PROGRESS_MS_MAX = 20_000;
const EQUAL_MS_MAX = 20_000;

/** Runs a plan, ends all faults, checks the guarantees, and runs the recovery checks. */
export function run(plan: Plan, options: WorldOptions = {}): RunResult {
  const world = new World(plan.setup, { comparesReplicas: true, ...options });
  play(world, plan, options);
  if (world.violations.length === 0) settle(world);
  runRecoveryChecks(world);
  return summarise(world);
}

/** Performs the steps of a plan at their times. */
export function play(world: World, { setup, steps }: Plan, { trace }: WorldOptions): void {
  for (const step of steps) {
    // No fault may begin during the recovery.
    if (step.atMs >= setup.lastsMs) continue;
    world.timeline.after(step.atMs, () => {
      trace?.(`${world.timeline.nowMs.toFixed(2).padStart(10)} ** ${step.name} ${step.args.join(' ')}`);
      perform(world, step);
    });
  }
  world.pass(setup.lastsMs);
}

/** Ends all faults. */
export function endFaults(world: World): void {
  world.network.conditions = HEALTHY_NETWORK;
  world.network.heal();
  for (const member of world.members.values()) {
    member.cancelKill();
    member.disk.setCondition('well');
    if (member.isPaused) member.resume();
    member.start();
  }
}

/** Ends all faults, waits for the ensemble to converge, and runs the final checks. */
export function settle(world: World): void {
  endFaults(world);
  const leaving = [...world.clients.values()].filter((_, position) => position % 2 === 0);
  for (const client of leaving) client.leave();
  if (!succeeds(world))
    return world.report('progress', `no write succeeded within ${PROGRESS_MS_MAX} ms after the last fault`);
  world.pass(CLIENT_TIMEOUT_MS * 3);
  if (!world.passUntil(() => haveConverged(world), EQUAL_MS_MAX)) {
    return world.report(
      'progress',
      `members have not converged ${EQUAL_MS_MAX} ms after the last fault: ${levels(world)}`,
    );
  }
  checkEqual(world);
  checkEphemerals(world, leaving);
  const [first] = world.configuredMembers;
  const order = world.order.upTo(first?.replica?.status().lastZxid ?? 0);
  const clients = [...world.clients.values()];
  const history = {
    calls: clients.flatMap(({ calls }) => calls),
    expiries: clients.flatMap(({ expiries }) => expiries),
    watches: clients.flatMap(({ watches }) => watches),
    order,
  };
  checkHistory(history, (rule, message) => world.report(rule, message));
}

/** Whether a client that keeps retrying gets a write acknowledged. */
function succeeds(world: World): boolean {
  const probe = world.addClient('probe');
  const sendProbe = (): void => {
    probe.send('create', '/probe');
    world.timeline.after(200, sendProbe);
  };
  sendProbe();
  // A create whose reply was lost makes every later one fail with `node_exists`.
  const isCreated = () => probe.calls.some(({ answer }) => answer?.error === 'ok' || answer?.error === 'node_exists');
  return world.passUntil(isCreated, PROGRESS_MS_MAX);
}

function haveConverged(world: World): boolean {
  const zxids = world.configuredMembers.map(({ replica }) => replica?.status().lastZxid ?? -1);
  return zxids.every((zxid) => zxid === zxids[0] && zxid > 0);
}

function levels(world: World): string {
  const descriptions = [...world.members.values()].map(({ id, replica }) => {
    const status = replica?.status();
    return `${id} ${status?.zab.role ?? 'down'} ${status?.zab.phase ?? ''} 0x${(status?.lastZxid ?? 0).toString(16)}`;
  });
  return descriptions.join(', ');
}

function checkEqual(world: World): void {
  const all = world.configuredMembers.flatMap(({ id, replica }) =>
    replica === undefined ? [] : [{ id, contents: dumpState(replica) }],
  );
  const [first, ...others] = all;
  for (const other of others) {
    const difference = firstDifference(first?.contents ?? [], other.contents);
    if (difference !== undefined)
      world.report('equal-members', `members ${first?.id} and ${other.id} have ${difference}`);
  }
}

/** The ephemeral znodes of departed clients and of closed sessions must be gone. */
function checkEphemerals(world: World, left: readonly Client[]): void {
  const gone = new Set(left.map(({ session }) => session));
  for (const { id, replica } of world.configuredMembers) {
    if (replica === undefined) continue;
    const sessions = new Set([...replica.status().eachSession()].map((session) => session.id));
    for (const [owner, path] of listEphemerals(replica)) {
      if (gone.has(owner))
        world.report('ephemerals-die-with-their-session', `member ${id} has ${path} of ${owner}, who left`);
      else if (!sessions.has(owner))
        world.report('ephemerals-die-with-their-session', `member ${id} has ${path} of ${owner}, which is closed`);
    }
  }
}

function summarise(world: World): RunResult {
  const calls = [...world.clients.values()].flatMap((client) => client.calls);
  const acknowledged = calls.filter(({ answer }) => answer?.error === 'ok').length;
  const { nowMs: virtualMs, sequence } = world.timeline;
  let hash = 0x811c9dc5;
  for (const { client, xid, answer } of calls) {
    const text = `${client} ${xid} ${answer?.at} ${answer?.zxid} ${answer?.error}`;
    for (let i = 0; i < text.length; i += 1) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193) >>> 0;
  }
  return {
    violations: world.violations,
    virtualMs,
    steps: world.steps,
    acknowledged,
    epochs: world.leaders.epochs,
    fingerprint: `${hash.toString(16)}.${sequence}.${world.steps}`,
  };
}
