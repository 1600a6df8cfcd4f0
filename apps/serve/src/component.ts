import { writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import type { Logger } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { readKernelFile } from '@reeve/base/platform';
import { setInterval } from '@reeve/base/timers';
import type { Child, ChildOptions } from '@reeve/command/processes/child';
import {
  SupervisedProcess,
  type SupervisorEvent,
  type SupervisorOptions,
} from '@reeve/command/processes/supervised-process';
import type { ComponentHealth } from './health.ts';
import type { ComponentPlan } from './plan-components.ts';

/** Longer than history waits for its database. */
const HEALTH_MS_MAX = 2_500;
/** Shorter than the default timeout of a Prometheus scrape. */
const METRICS_MS_MAX = 5_000;
const WATCHDOG_MS = 10_000;
/** Counts checks instead of time, so that a paused machine kills nothing when it resumes. */
const MISSED_CHECKS_MAX = 12;
const LOW_PRIORITY_NICE = 5;
const OOM_SCORE_INCREASE = 500;

export interface ComponentOptions extends Pick<SupervisorOptions, 'onDead'> {
  readonly plan: ComponentPlan;
  /** Called before each start. */
  readonly child: () => ChildOptions;
  /** Called after each start. */
  readonly onSpawn: () => void;
  readonly logger: Logger;
}

/** A supervised child of `reeve serve`, with its health and metrics. */
export class Component {
  readonly plan: ComponentPlan;
  readonly process: SupervisedProcess;
  /** Resolves when it is ready for the first time. */
  readonly started: Promise<void>;
  readonly #options: ComponentOptions;
  readonly #watchdog = setInterval(() => void this.#checkResponsive(), WATCHDOG_MS).unref();
  #onStarted: () => void = () => {};
  #facts: Readonly<Record<string, unknown>> = {};
  #restarts = 0;
  #missedChecks = 0;

  constructor(options: ComponentOptions) {
    this.#options = options;
    this.plan = options.plan;
    this.started = new Promise((resolve) => {
      this.#onStarted = resolve;
    });
    this.process = new SupervisedProcess({ ...options, onEvent: (event) => this.#onEvent(event) });
    this.#follow(this.process.child);
  }

  /** The start-up facts of the current process, while it is ready. */
  get facts(): Readonly<Record<string, unknown>> | undefined {
    return this.process.child.isReady ? this.#facts : undefined;
  }

  async checkHealth(): Promise<ComponentHealth> {
    const { child, isCrashLooping } = this.process;
    const restarts = this.#restarts;
    // Errors can quote paths and addresses, so only the log has them.
    if (isCrashLooping) return { status: 'crash_loop', restarts, reason: 'it keeps exiting; see the log' };
    if (!child.isReady) return { status: restarts > 0 || child.hasExited ? 'restarting' : 'starting', restarts };
    const health = await withTimeout(child.probe('health'), HEALTH_MS_MAX);
    return health === TIMED_OUT || health === undefined
      ? { status: 'unresponsive', restarts }
      : { ...health, restarts };
  }

  /** Empty while the component is down or busy. */
  async readMetrics(): Promise<string> {
    const text = await withTimeout(this.process.child.probe('metrics'), METRICS_MS_MAX);
    return typeof text === 'string' ? text : '';
  }

  stop(): Promise<void> {
    clearInterval(this.#watchdog);
    return this.process.stop(this.plan.graceMs);
  }

  #follow(child: Child): void {
    this.#missedChecks = 0;
    // Raise the score before the child is ready: an agent or a worker starts processes by then, and they must inherit
    // it.
    if (child.pid !== undefined && this.plan.stage !== 'coordinator') raiseOomScore(child.pid);
    child.ready.then(
      (facts) => {
        this.#facts = facts;
        if (child.pid !== undefined && this.plan.priority === 'low') lowerPriority(child.pid);
        this.#onStarted();
      },
      // The exit is logged.
      () => {},
    );
  }

  #onEvent(event: SupervisorEvent): void {
    if (event.kind === 'restarted') {
      this.#restarts += 1;
      this.#follow(this.process.child);
      this.#options.onSpawn();
    }
    if (event.kind !== 'died') return;
    const { exit, failure, restartInMs } = event;
    const how = exit.signal ?? `exit code ${exit.code}`;
    const facts = { exited: event.name, how, reason: failure?.message, advice: failure?.facts.advice, restartInMs };
    this.#options.logger.error({ event: 'component_exited', ...facts }, 'a component has exited; restarting it');
  }

  async #checkResponsive(): Promise<void> {
    const { child } = this.process;
    if (!child.isReady) return;
    this.#missedChecks += 1;
    if (this.#missedChecks > MISSED_CHECKS_MAX) {
      this.#options.logger.error(
        { event: 'component_hung', hung: child.name },
        'a component does not answer; killing it',
      );
      child.kill();
    }
    await child.probe('health');
    this.#missedChecks = 0;
  }
}

/** When the CPU is busy, this component yields to the coordinator and the master. */
function lowerPriority(pid: number): void {
  try {
    setPriority(pid, Math.max(getPriority(), LOW_PRIORITY_NICE));
  } catch {
    // A sandbox can forbid this.
  }
}

/** When memory runs short, the kernel kills this component before the coordinator. */
function raiseOomScore(pid: number): void {
  try {
    const score = Number(readKernelFile('/proc/self/oom_score_adj')) + OOM_SCORE_INCREASE;
    writeFileSync(`/proc/${pid}/oom_score_adj`, String(Math.min(score, 1_000)));
  } catch {
    // Only Linux has this file.
  }
}
