import { execFile } from 'node:child_process';
import { messageOf, tryParseJson } from '@reeve/base';
import {
  type CheckResult,
  type FleetSpec,
  findReleaseName,
  type HostPlan,
  type PlannedCheck,
  specKey,
} from '@reeve/fleets';
import { buildEnvironment, type Environment } from './fleet-environment.ts';

/** Limits on the findings in the agent's record. */
const LINES_MAX = 20;
const LINE_CHARS_MAX = 400;
const EXAMPLES_MAX = 2;
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

export interface ReleaseChecksOptions {
  /** The program and leading arguments that run `reeve`. */
  readonly command: readonly string[];
  readonly env: Environment;
  /** Returns the directory of the fleet's release. */
  readonly releaseDirectory: (spec: FleetSpec) => Promise<string>;
}

type Verdict = Pick<CheckResult, 'outcome' | 'lines'>;

interface Check {
  readonly stopping: AbortController;
  result?: CheckResult;
}

/** The JSON output of `reeve check-release`. */
interface Report {
  readonly outcome: 'passed' | 'findings' | 'incomplete';
  readonly handlers: readonly {
    readonly handler: string;
    readonly groups: readonly {
      readonly severity: string;
      readonly message: string;
      readonly count: number;
      readonly examples: readonly string[];
    }[];
  }[];
}

/** Runs `reeve check-release` for the checks in the host plan. A check only reads, so a successor agent simply repeats it. */
export class ReleaseChecks {
  readonly #options: ReleaseChecksOptions;
  readonly #checks = new Map<string, Check>();

  constructor(options: ReleaseChecksOptions) {
    this.#options = options;
  }

  /** Starts the planned checks, and stops and forgets the others. */
  follow({ checks = [], specs }: Pick<HostPlan, 'checks' | 'specs'>): void {
    const planned = new Set(checks.map(specKey));
    for (const [key, { stopping }] of this.#checks) {
      if (planned.has(key)) continue;
      stopping.abort();
      this.#checks.delete(key);
    }
    for (const check of checks) {
      const spec = specs[specKey(check)];
      if (spec !== undefined && !this.#checks.has(specKey(check))) void this.#start(check, spec);
    }
  }

  stop(): void {
    this.follow({ specs: {} });
  }

  /** Returns the results of the finished checks. */
  report(): readonly CheckResult[] {
    return [...this.#checks.values()].flatMap(({ result }) => result ?? []);
  }

  async #start(planned: PlannedCheck, spec: FleetSpec): Promise<void> {
    const check: Check = { stopping: new AbortController() };
    this.#checks.set(specKey(planned), check);
    const { outcome, lines } = await this.#run(spec, check.stopping.signal).catch(
      (error: unknown): Verdict => ({ outcome: 'error', lines: messageOf(error).split('\n') }),
    );
    const more = lines.length > LINES_MAX ? [`and ${lines.length - LINES_MAX} more`] : [];
    const shown = lines.slice(0, LINES_MAX).map((line) => line.slice(0, LINE_CHARS_MAX));
    check.result = { ...planned, outcome, lines: [...shown, ...more] };
  }

  async #run(spec: FleetSpec, signal: AbortSignal): Promise<Verdict> {
    const [program = '', ...leading] = this.#options.command;
    const cwd = await this.#options.releaseDirectory(spec);
    signal.throwIfAborted();
    const env = buildEnvironment(spec, { ...this.#options.env, REEVE_RELEASE: findReleaseName(spec) });
    const args = [...leading, 'check-release', ...spec.handlers, '--json', '--queues', ...spec.queues];
    const timeout = spec.roll.deadlineMs;
    const options = { cwd, env, signal, timeout, killSignal: 'SIGKILL', maxBuffer: OUTPUT_BYTES_MAX } as const;
    return new Promise((resolve) => {
      execFile(program, args, options, (error, stdout, stderr) => {
        const late = `it did not finish within roll.deadlineMs (${timeout} ms)`;
        const cause = error?.killed === true ? late : stderr.trim() || (error?.message ?? 'it printed no report');
        resolve(
          parseReport(stdout) ?? { outcome: 'error', lines: cause.split('\n').slice(-LINES_MAX).flatMap(unwrapError) },
        );
      });
    });
  }
}

function parseReport(stdout: string): Verdict | undefined {
  const report = tryParseJson(Buffer.from(stdout)) as Partial<Report> | null | undefined;
  if (report?.outcome === undefined || report.handlers === undefined) return undefined;
  const { outcome, handlers } = report;
  const list = (wanted: string) =>
    handlers.flatMap(({ handler, groups }) =>
      groups
        .filter(({ severity }) => severity === wanted)
        .map(({ count, message, examples }) => {
          const ids = examples.length === 0 ? '' : ` (${examples.slice(0, EXAMPLES_MAX).join(', ')})`;
          return `${handler}: ${count} ${message}${ids}`;
        }),
    );
  return { outcome, lines: [...list('finding'), ...list('unchecked')] };
}

/** With `--json`, the command prints its error as one line of JSON, after any output of the handler files. */
function unwrapError(line: string): readonly string[] {
  const message = (tryParseJson(Buffer.from(line)) as { error?: { message?: unknown } } | null)?.error?.message;
  return typeof message === 'string' ? message.split('\n') : [line];
}
