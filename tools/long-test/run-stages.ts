import type { Stage } from './stages.ts';

export interface StageResult {
  readonly name: string;
  readonly hasPassed: boolean;
  readonly durationMs: number;
}

/** The I/O of a run. */
export interface Runner {
  /** Runs a command to its end, and returns whether it succeeded. */
  run(command: readonly string[]): Promise<boolean>;
  print(line: string): void;
  now(): number;
}

/** Runs every command of every stage. A failure does not stop the others. */
export async function runStages(stages: readonly Stage[], runner: Runner): Promise<readonly StageResult[]> {
  const results: StageResult[] = [];
  for (const { name, description, commands } of stages) {
    runner.print(`\n=== ${name}: ${description}`);
    const startedAt = runner.now();
    const outcomes = await Promise.all(commands.map((command) => runner.run(command)));
    results.push({ name, hasPassed: outcomes.every(Boolean), durationMs: runner.now() - startedAt });
  }
  return results;
}

/** Formats a line for each result, with its outcome and duration. */
export function formatResults(results: readonly StageResult[]): string {
  const width = Math.max(...results.map(({ name }) => name.length));
  const lines = results.map(({ name, hasPassed, durationMs }) => {
    const seconds = `${Math.round(durationMs / 1_000)}`.padStart(5);
    return `${name.padEnd(width)}  ${hasPassed ? 'passed' : 'FAILED'} ${seconds} s`;
  });
  return lines.join('\n');
}

/** Formats a table of the stages, the seed, and the command that repeats the failed stages. */
export function formatSummary(results: readonly StageResult[], seed: number): string {
  const failed = results.filter(({ hasPassed }) => !hasPassed).map(({ name }) => name);
  const durationMs = results.reduce((sum, result) => sum + result.durationMs, 0);
  const table = formatResults([...results, { name: 'total', hasPassed: failed.length === 0, durationMs }]);
  const repeat = failed.length > 0 ? [`To repeat: REEVE_SEED=${seed} npm run test:long -- ${failed.join(' ')}`] : [];
  return [table, `Seed: ${seed}`, ...repeat].join('\n');
}
