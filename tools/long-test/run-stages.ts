import type { Precondition } from './preconditions.ts';
import type { Stage } from './stages.ts';

export interface StageResult {
  readonly name: string;
  /** `partial`: the tests that could run have passed, and the others have skipped themselves. */
  readonly outcome: 'passed' | 'partial' | 'skipped' | 'failed';
  /** What the machine lacks, or why that is unknown. */
  readonly reason?: string;
  readonly durationMs: number;
}

/** The I/O of a run. */
export interface Runner {
  /** Runs a command to its end, and returns whether it succeeded. */
  run(command: readonly string[]): Promise<boolean>;
  print(line: string): void;
  now(): number;
}

const LABELS = { passed: 'passed', partial: 'SKIPPED IN PART', skipped: 'SKIPPED', failed: 'FAILED' } as const;

/** Checks the preconditions of a stage, and then runs all of its commands. A failure does not stop the others. */
export async function runStage(stage: Stage, runner: Runner): Promise<StageResult> {
  runner.print(`\n=== ${stage.name}: ${stage.description}`);
  const startedAt = runner.now();
  const result = await findOutcome(stage, runner).catch(
    (error: Error) => ({ outcome: 'failed', reason: `cannot check a precondition: ${error.message.trim()}` }) as const,
  );
  if ('reason' in result) runner.print(`${LABELS[result.outcome]}: ${result.reason}`);
  return { name: stage.name, ...result, durationMs: runner.now() - startedAt };
}

async function findOutcome(stage: Stage, runner: Runner): Promise<Pick<StageResult, 'outcome' | 'reason'>> {
  const obstacles = await findMissing(stage.needs);
  if (obstacles !== '') return { outcome: 'skipped', reason: obstacles };
  const limits = await findMissing(stage.someTestsNeed);
  const successes = await Promise.all(stage.commands.map((command) => runner.run(command)));
  if (successes.includes(false)) return { outcome: 'failed' };
  return limits === '' ? { outcome: 'passed' } : { outcome: 'partial', reason: limits };
}

async function findMissing(preconditions: readonly Precondition[] = []): Promise<string> {
  const reasons = await Promise.all(preconditions.map((check) => check()));
  return reasons.filter((reason) => reason !== undefined).join('; ');
}

export function isSkipped({ outcome }: StageResult): boolean {
  return outcome === 'skipped' || outcome === 'partial';
}

/** Formats a line for each result, with its outcome, duration and reason. */
export function formatResults(results: readonly StageResult[]): string {
  const nameWidth = Math.max(...results.map(({ name }) => name.length));
  const labelWidth = Math.max(...results.map(({ outcome }) => LABELS[outcome].length));
  const lines = results.map(({ name, outcome, reason = '', durationMs }) => {
    const seconds = `${Math.round(durationMs / 1_000)}`.padStart(5);
    return `${name.padEnd(nameWidth)}  ${LABELS[outcome].padEnd(labelWidth)} ${seconds} s  ${reason}`.trimEnd();
  });
  return lines.join('\n');
}

/** Formats a table of the stages, the seed, and the command that repeats the failed stages. */
export function formatSummary(results: readonly StageResult[], seed: number): string {
  const failed = results.filter(({ outcome }) => outcome === 'failed').map(({ name }) => name);
  const durationMs = results.reduce((sum, result) => sum + result.durationMs, 0);
  const success = results.some(isSkipped) ? 'partial' : 'passed';
  const total: StageResult = { name: 'total', outcome: failed.length > 0 ? 'failed' : success, durationMs };
  const repeat = failed.length > 0 ? [`To repeat: REEVE_SEED=${seed} npm run test:long -- ${failed.join(' ')}`] : [];
  return [formatResults([...results, total]), `Seed: ${seed}`, ...repeat].join('\n');
}
