import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { describeStatus, paintState } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { barStream, showTaskProgress } from '@reeve/command/output/progress';
import type { CallOptions, TaskHandle, TaskReport, TaskStatus } from '@reeve/sdk';
import { isOutputTruncated } from '@reeve/tasks/truncated-output';
import { explainWaiting } from '../tasks/explain-waiting.ts';
import { explainEarlyExit } from './early-exit.ts';

/** The size of the tail that a worker stores of a command's output. */
const KEPT_BYTES = 8 * 1024;

/** A task and the options for waiting on it. */
export interface Awaiting {
  readonly task: TaskHandle;
  readonly wait: CallOptions;
}

/** Waits for a task. Prints its result to standard output and its status to standard error. */
export async function awaitTask({ output }: Context, { task, wait }: Awaiting): Promise<ExitCode> {
  const { taskId } = task;
  const status = await finalStatus(output, { task, wait });
  if (output.format === 'json') await output.json({ taskId, status });
  else {
    await printResult(output, status);
    output.note(
      `task ${taskId} ${paintState(status.outcome, output.colors)(status.outcome)}  ${describeStatus(status)}`,
    );
  }
  return status.outcome === 'succeeded' ? EXIT_CODES.ok : EXIT_CODES.failed;
}

async function finalStatus(output: Output, { task, wait }: Awaiting): Promise<TaskStatus> {
  const done = new AbortController();
  const bar = showTaskProgress(barStream(output));
  const notes = { note: (text: string) => bar.giveWay(() => output.note(text)) };
  const onReport = output.format === 'text' ? { onReport: ({ progress }: TaskReport) => bar.show(progress) } : {};
  void explainWaiting(notes, { task: () => task, name: () => `task ${task.taskId}`, over: done.signal, ...onReport });
  try {
    return await awaitStatus(notes, { task, wait });
  } catch (error) {
    throw explainEarlyExit(error, { tasks: [task], timeoutMs: wait.timeoutMs });
  } finally {
    done.abort();
    bar.stop();
  }
}

/** Without the key, the result stays encrypted. An error would invite the operator to repeat a task that has succeeded. */
export async function awaitStatus(notes: Pick<Output, 'note'>, { task, wait }: Awaiting): Promise<TaskStatus> {
  try {
    return await task.finished(wait);
  } catch (error) {
    const { findUnusableKey } = await import('@reeve/sdk-core/encryption');
    const keyId = findUnusableKey(error);
    const status = keyId === undefined ? undefined : (await task.describe({ signal: wait.signal })).status;
    if (status === undefined) throw error;
    notes.note(`Warning: the result of task ${task.taskId} stays encrypted. Reading it requires the key "${keyId}".`);
    return status;
  }
}

/** Prints a command's output unchanged to the matching streams, or a handler's result as JSON. */
async function printResult(output: Output, { result, error }: TaskStatus): Promise<void> {
  if (error === undefined && !isCommandOutput(result)) {
    if (result !== undefined && result !== null) await output.line(JSON.stringify(result, undefined, 2));
    return;
  }
  const stored = error ?? (result as CommandOutput);
  const { stdout = '', stderr = '' } = stored;
  await output.bytes(Buffer.from(stdout));
  output.errorBytes(Buffer.from(stderr));
  const cut = [
    isOutputTruncated(stored, 'stdout') ? 'output' : [],
    isOutputTruncated(stored, 'stderr') ? 'error' : [],
  ].flat();
  if (cut.length === 0) return;
  const what = cut.map((stream) => `standard ${stream}`).join(' and ');
  output.note(`Only the last ${KEPT_BYTES / 1024} KiB of ${what} are stored. Write larger output to a file.`);
}

interface CommandOutput {
  readonly stdout?: string;
  readonly stderr?: string;
}

function isCommandOutput(result: unknown): result is CommandOutput {
  return (
    typeof result === 'object' && result !== null && 'exitCode' in result && 'stdout' in result && 'stderr' in result
  );
}
