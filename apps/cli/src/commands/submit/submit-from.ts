import { formatDuration } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, paintState } from '@reeve/command/output/format';
import { barStream, showProgress } from '@reeve/command/output/progress';
import type { CallOptions, Outcome, Reeve, TaskHandle } from '@reeve/sdk';
import { countTasks, readTasks } from '../../input/lines.ts';
import { openRepeatable, type RepeatableInput } from '../../input/repeatable-input.ts';
import { explainWaiting } from '../tasks/explain-waiting.ts';
import { explainEarlyExit } from './early-exit.ts';
import { waitForElection } from './election-wait.ts';
import { toSubmittedId } from './submitted-id.ts';

/** `reeve submit --from`: submits the lines of a file in batches, and waits for the tasks if `wait` is set. */
export async function submitFrom(context: Context, file: string, wait: CallOptions | undefined): Promise<ExitCode> {
  const input = await openRepeatable(file, { stdin: process.stdin, signal: context.signal });
  try {
    // The input is read twice, so that every invalid line is reported before anything is submitted.
    const total = await countTasks(input, context.output.warn);
    return await withReeve(
      context,
      async (reeve) => {
        const tasks: TaskHandle[] = [];
        const onSubmitted = wait === undefined ? () => {} : (some: readonly TaskHandle[]) => tasks.push(...some);
        await submitAll(context, { reeve, input, total, onSubmitted });
        return wait === undefined ? EXIT_CODES.ok : awaitAll(context, tasks, wait);
      },
      waitForElection(context),
    );
  } finally {
    await input.close();
  }
}

interface Submission {
  readonly reeve: Reeve;
  readonly input: RepeatableInput;
  readonly total: number;
  readonly onSubmitted: (tasks: readonly TaskHandle[]) => void;
}

async function submitAll({ output, signal }: Context, { reeve, input, total, onSubmitted }: Submission): Promise<void> {
  const startedAt = Date.now();
  const progress = showProgress({ label: 'submitted', total, stream: barStream(output) });
  let submitted = 0;
  let joined = 0;
  try {
    for await (const tasks of reeve.submitMany(readTasks(input), { signal })) {
      submitted += tasks.length;
      joined += tasks.filter((task) => task.joined).length;
      progress.advance(tasks.length);
      onSubmitted(tasks);
      if (output.format === 'json') for (const task of tasks) await output.json(toSubmittedId(task));
    }
  } catch (error) {
    throw withCount(error, submitted);
  } finally {
    progress.stop();
  }
  const others = joined === 0 ? '' : `; ${joined} more deduplicated`;
  output.note(`Submitted ${count(submitted - joined, 'task')} in ${formatDuration(Date.now() - startedAt)}${others}`);
}

/** Adds the number of tasks already submitted to an input error. */
function withCount(error: unknown, submitted: number): unknown {
  if (!(error instanceof CliError) || submitted === 0) return error;
  const advice = `${count(submitted, 'task')} before this line were submitted. Fix it and resume from there.`;
  return new CliError({ ...error.facts, advice }, error.message);
}

async function awaitAll(context: Context, tasks: readonly TaskHandle[], wait: CallOptions): Promise<ExitCode> {
  const { output } = context;
  const outcomes = new Map<Outcome, number>();
  const progress = showProgress({ label: 'finished', total: tasks.length, stream: barStream(output) });
  const open = new Set(tasks);
  const over = new AbortController();
  const notes = { note: (text: string) => progress.giveWay(() => output.note(text)) };
  void explainWaiting(notes, {
    task: () => open.values().next().value,
    name: () => `the first of ${count(open.size, 'task')}`,
    over: over.signal,
  });
  const awaitOne = async (task: TaskHandle) => {
    const status = await task.finished(wait);
    open.delete(task);
    outcomes.set(status.outcome, (outcomes.get(status.outcome) ?? 0) + 1);
    progress.advance(1);
    if (output.format === 'json') await output.json({ taskId: task.taskId, status });
  };
  try {
    await Promise.all(tasks.map(awaitOne));
  } catch (error) {
    throw explainEarlyExit(error, { tasks: [...open], timeoutMs: wait.timeoutMs });
  } finally {
    over.abort();
    progress.stop();
  }
  const parts = [...outcomes].map(([outcome, number]) => `${paintState(outcome, output.colors)(outcome)} ${number}`);
  output.note(parts.join('  '));
  return (outcomes.get('succeeded') ?? 0) === tasks.length ? EXIT_CODES.ok : EXIT_CODES.failed;
}
