import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Deferred, deferred, type Logger } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import type { AttemptPool, AttemptResult, AttemptSpec, PoolEvents } from '@reeve/execution';
import type { TaskId, Work } from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';
import { createProcessPool, type ProcessPoolOptions } from '../../src/executors/process-pool.ts';
import { IGNORED_EVENTS } from './pool-events.ts';

export interface HarnessOptions {
  readonly slots?: number;
  readonly modules?: readonly string[];
  readonly memoryMaxMb?: number;
  readonly recycleTasks?: number;
  readonly resultBytesMax?: number;
  readonly graceMs?: number;
  /** The directory of the runner scripts. Default: the build. */
  readonly runners?: URL;
  readonly announceStart?: PoolEvents['announceStart'];
  readonly processes?: ProcessPoolOptions['processes'];
  readonly watch?: ProcessPoolOptions['watch'];
  readonly requests?: PoolEvents['requests'];
  readonly devices?: ProcessPoolOptions['devices'];
}

/** Allows for the backoff after failed runner starts. */
const END_MS_MAX = 18_000;

/** A grace period that a cooperative handler or command meets even on a busy machine. */
export const AMPLE_GRACE_MS = 15_000;

export const build = new URL('../../dist/runner/', import.meta.url);
export const fixture = (name: string) => resolve(fileURLToPath(new URL('../fixtures', import.meta.url)), name);

/** A pool with real runner processes that records its results and log lines. */
export class PoolHarness {
  readonly pool: AttemptPool;
  readonly logged: { readonly facts: object; readonly message: string }[] = [];
  readonly directory = temporaryDirectory();
  readonly #ends = new Map<AttemptSpec, AttemptResult[]>();
  readonly #finished = new Map<AttemptSpec, Deferred<AttemptResult>>();
  #count = 0;

  constructor({
    slots = 1,
    modules = ['handlers.mjs'],
    memoryMaxMb,
    recycleTasks,
    resultBytesMax = 1_000,
    graceMs = 200,
    runners = build,
    announceStart = IGNORED_EVENTS.announceStart,
    processes = 'own',
    watch,
    requests = IGNORED_EVENTS.requests,
    devices,
  }: HarnessOptions = {}) {
    const log = (facts: object, message: string) => this.logged.push({ facts, message });
    const logger: Logger = { debug: log, info: log, warn: log, error: log };
    const settings = { modules: modules.map(fixture), resultBytesMax, graceMs, memoryMaxMb, recycleTasks };
    this.pool = createProcessPool(
      { slots, settings, logger, runners, processes, watch, devices },
      { ...IGNORED_EVENTS, announceStart, requests, onEnd: (spec, result) => this.#onEnd(spec, result) },
    );
    atTestEnd(() => this.pool.stop());
  }

  add(work: Work, options: Partial<AttemptSpec> = {}): AttemptSpec {
    const spec = this.#create(work, options);
    this.pool.add(spec);
    return spec;
  }

  addBundle(handler: string, payloads: readonly unknown[]): readonly AttemptSpec[] {
    const specs = payloads.map((payload) => this.#create({ kind: 'handler', handler, payload }, {}));
    this.pool.addBundle(specs);
    return specs;
  }

  #create(work: Work, options: Partial<AttemptSpec>): AttemptSpec {
    this.#count += 1;
    const spec: AttemptSpec = {
      taskId: `task-${this.#count}` as TaskId,
      workerId: 'worker-1',
      queue: 'default',
      attempt: 1,
      fence: 100 + this.#count,
      timeoutMs: 0,
      work,
      repeat: 'repeatable',
      run: 0,
      queuedMs: performance.now(),
      ...options,
    };
    this.#ends.set(spec, []);
    this.#finished.set(spec, deferred());
    return spec;
  }

  handle(handler: string, payload: unknown = {}, options: Partial<AttemptSpec> = {}): AttemptSpec {
    return this.add({ kind: 'handler', handler, payload }, options);
  }

  shell(line: string, options: Partial<AttemptSpec> = {}): AttemptSpec {
    return this.add({ kind: 'command', argv: ['/bin/sh', '-c', line] }, options);
  }

  /** All results reported for the attempt. There should be exactly one. */
  endsOf(spec: AttemptSpec): readonly AttemptResult[] {
    return this.#ends.get(spec) ?? [];
  }

  async end(spec: AttemptSpec): Promise<AttemptResult> {
    const result = await withTimeout(this.#finished.get(spec)?.promise as Promise<AttemptResult>, END_MS_MAX);
    if (result === TIMED_OUT) throw new Error(`${JSON.stringify(spec.work)} did not finish`);
    return result;
  }

  async result(spec: AttemptSpec): Promise<unknown> {
    const end = await this.end(spec);
    return end.kind === 'succeeded' ? end.result : end;
  }

  async error(spec: AttemptSpec) {
    const end = await this.end(spec);
    return end.kind === 'failed' ? end.error : undefined;
  }

  /** Runs `act` until the pool considers it short, and sends it in batches. */
  async warmUp(): Promise<void> {
    for (let i = 0; i < 5; i += 1) await this.end(this.handle('act', {}));
  }

  /** Starts an attempt that blocks its event loop until the file `name` exists. Resolves once it blocks. */
  async block(name: string): Promise<AttemptSpec> {
    const spec = this.handle('act', {
      does: 'block',
      id: name,
      log: this.file(`${name}-blocks`),
      file: this.file(name),
    });
    await eventually(() => this.lines(`${name}-blocks`), { what: `${name} blocks` });
    return spec;
  }

  /** The facts of each log line with this event. */
  events(event: string): readonly object[] {
    return this.logged.map(({ facts }) => facts).filter((facts) => 'event' in facts && facts.event === event);
  }

  #onEnd(spec: AttemptSpec, result: AttemptResult): void {
    this.#ends.get(spec)?.push(result);
    this.#finished.get(spec)?.resolve(result);
  }

  file(name: string): string {
    return join(this.directory, name);
  }

  lines(name: string): readonly string[] {
    return readFileSync(this.file(name), 'utf8').trim().split('\n');
  }
}

/** Whether a process exists and is not a zombie. */
export function isAlive(pid: number): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', `${pid}`], { encoding: 'utf8' });
  return stdout !== '' && !stdout.startsWith('Z');
}
