/* The process in which a release check loads the new handlers and replays tasks. It has no session and no credentials. */
import { Worker } from 'node:worker_threads';
import { messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { ChildState } from '@reeve/durable/release-check';
import { TaskChecker } from '@reeve/durable/release-check/task-checker';
import { collectRunOptions, findCurrentAttempt, WorkerHooks } from '@reeve/execution/runtime';
import type { TaskId } from '@reeve/tasks';
import {
  batchMessages,
  CHECK_LEASE_DESCRIPTOR,
  type CheckSettings,
  type FromChecker,
  type ToChecker,
} from '../protocol/check-messages.ts';
import { loadHandlers } from './load-handlers.ts';

const STOP_MS_MAX = 2_000;

const { modules, timeoutMs, heartbeatMs } = JSON.parse(process.argv[2] ?? '{}') as CheckSettings;
const sendNow = process.send?.bind(process);
// A worker's handlers have no channel to a parent, and some libraries would write to it.
Reflect.deleteProperty(process, 'send');
const send = batchMessages<FromChecker>((messages) => sendNow?.(messages));
const exit = process.exit.bind(process);
const hooks = new WorkerHooks(() => {});
const childReads = new Map<number, (child: ChildState) => void>();
let calls = 0;
let checker: TaskChecker | undefined;

function readChild(taskId: TaskId): Promise<ChildState> {
  calls += 1;
  send({ kind: 'read_child', call: calls, taskId });
  return new Promise((resolve) => childReads.set(calls, resolve));
}

function receive(message: ToChecker): void {
  if (message.kind === 'stop') void hooks.stop(STOP_MS_MAX).then(() => exit(0));
  else if (message.kind === 'child') {
    childReads.get(message.call)?.(message.child);
    childReads.delete(message.call);
  } else {
    const { taskId } = message.task;
    void checker
      ?.check(message.task)
      .then((verdict) => send({ kind: 'verdict', taskId, verdict }))
      .catch((error: unknown) => send({ kind: 'failed', taskId, message: messageOf(error) }));
  }
}

async function start(): Promise<void> {
  // A handler that blocks the event loop must not outlive a check that is killed.
  const workerData = { descriptor: CHECK_LEASE_DESCRIPTOR, graceMs: 0 };
  new Worker(new URL('./watchdog.js', import.meta.url), { workerData, execArgv: [] }).unref();
  process.on('message', (messages: readonly ToChecker[]) => {
    for (const message of messages) receive(message);
  });
  const handlers = await loadHandlers(modules, hooks);
  const release = { handlers: [...handlers.keys()], runOptions: collectRunOptions(handlers) };
  checker = new TaskChecker({ handlers, readChild, timeoutMs });
  // The report shows no stack traces, and each replay would capture some.
  Error.stackTraceLimit = 0;
  process.on('uncaughtException', (thrown) => findCurrentAttempt()?.endWithThrown(thrown));
  setInterval(() => send({ kind: 'heartbeat' }), heartbeatMs);
  send({ kind: 'loaded', release });
}

start().catch((error: unknown) => send({ kind: 'unloadable', message: messageOf(error) }));
