/* The process in which `reeve tasks replay` loads the handlers and runs one task. It has no session and no credentials. */
import { once } from 'node:events';
import { messageOf } from '@reeve/base';
import type { ChildState } from '@reeve/durable/release-check';
import { replayTask } from '@reeve/durable/release-check/task-replay';
import { findCurrentAttempt, WorkerHooks } from '@reeve/execution/runtime';
import type { TaskId } from '@reeve/tasks';
import type { FromReplay, ToReplay } from '../protocol/check-messages.ts';
import { loadHandlers } from './load-handlers.ts';

const STOP_MS_MAX = 2_000;

const sendNow = process.send?.bind(process);
// A worker's handlers have no channel to a parent, and some libraries would write to it.
Reflect.deleteProperty(process, 'send');
const send = (message: FromReplay) => new Promise((resolve) => sendNow?.(message, resolve));
const exit = process.exit.bind(process);
const hooks = new WorkerHooks(() => {});
const childReads: ((child: ChildState) => void)[] = [];
const { channel } = process;
let openReads = 0;

/** The channel keeps the process alive only during a read, so that it becomes idle if a step can never finish. */
async function readChild(taskId: TaskId): Promise<ChildState> {
  const { promise, resolve } = Promise.withResolvers<ChildState>();
  void send({ kind: 'read_child', call: childReads.push(resolve) - 1, taskId });
  openReads += 1;
  channel?.ref();
  const child = await promise;
  openReads -= 1;
  if (openReads === 0) channel?.unref();
  return child;
}

async function replay({ modules, task, runsSteps }: Extract<ToReplay, { kind: 'replay' }>): Promise<FromReplay> {
  const handlers = await loadHandlers(modules, hooks);
  process.on('uncaughtException', (thrown) => findCurrentAttempt()?.endWithThrown(thrown));
  const onOutput = (text: string) => void process.stderr.write(text);
  const awaitIdle = () => once(process, 'beforeExit');
  channel?.unref();
  return { kind: 'report', report: await replayTask(task, { handlers, readChild, runsSteps, onOutput, awaitIdle }) };
}

process.on('disconnect', () => exit(1));
process.on('message', (message: ToReplay) => {
  if (message.kind === 'child') return childReads[message.call]?.(message.child);
  void replay(message)
    .catch((error: unknown): FromReplay => ({ kind: 'unloadable', message: messageOf(error) }))
    .then(send)
    .then(() => hooks.stop(STOP_MS_MAX))
    .then(() => exit(0));
});
