import { formatDuration } from '@reeve/base';
import { renderDetails } from '@reeve/command/output/details';
import type { Output } from '@reeve/command/output/output';
import { MultiBar, Presets, type SingleBar } from 'cli-progress';
import { SESSION_TIMEOUT_MS } from './cluster.ts';
import type { DemoResult, Plan } from './demo.ts';
import type { DemoEvent } from './scenario.ts';
import { isVerified } from './verification.ts';

/** The recovery bound: the session timeout plus time to detect the expiry and react. */
const BOUND_MS = SESSION_TIMEOUT_MS + 300;
/** Without a progress bar, print a line at each multiple of this percentage. */
const PERCENT_PER_LINE = 20;

/** Prints demo events, with a progress bar on a terminal. */
export class DemoView {
  readonly #output: Output;
  readonly #startedAt = Date.now();
  readonly #bars: MultiBar | undefined;
  #bar: SingleBar | undefined;
  #percentShown = 0;

  /** @param terminal the stream for the progress bar, if output is interactive */
  constructor(output: Output, terminal: NodeJS.WriteStream | undefined) {
    this.#output = output;
    if (terminal === undefined) return;
    const format = '  {bar} {value} of {total} tasks finished';
    const options = { format, stream: terminal, hideCursor: true, clearOnComplete: true, barsize: 30, fps: 20 };
    this.#bars = new MultiBar(options, Presets.shades_classic);
  }

  begin(plan: Plan): void {
    const output = this.#output;
    if (output.format === 'json') return void output.json({ kind: 'plan', ...planFacts(plan) });
    const { files, megabytes, roots, taskMs } = planFacts(plan);
    const coordinators = plan.coordinators === 1 ? '1 coordinator' : `${plan.coordinators} coordinators`;
    const details = renderDetails(
      [
        ['files', `${files} text files, ${megabytes} MB, from ${roots.join(' and ')}`],
        ['tasks', `one per file: count lines and words, compute the SHA-256 (about ${taskMs} ms each)`],
        ['processes', `${coordinators}, 3 masters, 4 workers with 2 slots each, all on this machine`],
        ['timeout', `${SESSION_TIMEOUT_MS / 1_000} s without a heartbeat before a master or worker is replaced`],
      ],
      output,
    );
    void output.line(`${output.colors.bold('Reeve demo: running tasks while killing processes')}\n\n${details}\n`);
  }

  show(event: DemoEvent): void {
    if (event.kind === 'progress') return this.#progress(event);
    if (this.#output.format === 'json') return void this.#output.json({ at: Date.now(), ...event });
    const elapsed = `${((Date.now() - this.#startedAt) / 1_000).toFixed(1)} s`;
    this.#line(`${this.#output.colors.dim(elapsed.padStart(7))}  ${this.#formatEvent(event)}`);
  }

  /** Removes the progress bar. */
  end(): void {
    this.#bars?.stop();
  }

  async result(result: DemoResult): Promise<void> {
    const output = this.#output;
    if (output.format === 'json') return output.json({ kind: 'result', ok: isVerified(result.evidence), ...result });
    await output.line(`\n${renderResult(result, output)}`);
  }

  #progress({ finished, tasks }: Extract<DemoEvent, { readonly kind: 'progress' }>): void {
    if (this.#output.format === 'json') return;
    if (this.#bars !== undefined) {
      this.#bar ??= this.#bars.create(tasks, 0);
      this.#bar.update(finished);
      return;
    }
    const percent = Math.floor((100 * finished) / tasks / PERCENT_PER_LINE) * PERCENT_PER_LINE;
    if (percent <= this.#percentShown) return;
    this.#percentShown = percent;
    this.#line(`${' '.repeat(9)}${finished} of ${tasks} tasks finished`);
  }

  #line(text: string): void {
    if (this.#bars !== undefined && this.#bar !== undefined) this.#bars.log(`${text}\n`);
    else void this.#output.line(text);
  }

  #formatEvent(event: Exclude<DemoEvent, { readonly kind: 'progress' }>): string {
    const { bold, red, green } = this.#output.colors;
    switch (event.kind) {
      case 'starting':
        return `starting ${event.processes} processes`;
      case 'serving':
        return `cluster ready at ${event.connect}; ${event.primary} is primary`;
      case 'submitted':
        return `submitted ${event.tasks} tasks in ${event.ms} ms`;
      case 'killed':
        return `${red(bold('kill -9'))}  ${event.what} (pid ${event.pid})`;
      case 'recovered':
        return `${green('recovered')}  ${event.what}, ${bold(formatMs(event.ms))} after the kill`;
    }
  }
}

function planFacts({ corpus, taskMs }: Plan) {
  const megabytes = Number((corpus.bytes / 1e6).toFixed(1));
  return { files: corpus.files.length, megabytes, roots: corpus.roots, taskMs: Math.round(taskMs) };
}

/** Formats the result and highlights violations. */
export function renderResult({ evidence, recovery, tookMs }: DemoResult, output: Pick<Output, 'colors'>): string {
  const { green, red, yellow, bold } = output.colors;
  const { asked, done, lost, finishedTwice, wrong, totals, attempts, repeated, fencesBroken } = evidence;
  const mustBeNone = (count: number) => (count === 0 ? green('0') : red(bold(String(count))));
  const bounded = (ms: number) =>
    `${ms <= BOUND_MS ? green(formatMs(ms)) : yellow(formatMs(ms))}  (bound: ${formatMs(BOUND_MS)}, timeout + 300 ms)`;
  const sums = ({ lines, words }: { lines: number; words: number }) =>
    `${lines.toLocaleString('en')} lines, ${words.toLocaleString('en')} words`;
  const details = renderDetails(
    [
      ['tasks done', `${done === asked ? green(String(done)) : red(String(done))} of ${asked}`],
      ['lost', mustBeNone(lost)],
      ['finished twice', mustBeNone(finishedTwice)],
      [
        'wrong results',
        `${mustBeNone(wrong)}  (tasks: ${sums(totals.tasks)}; computed directly: ${sums(totals.direct)})`,
      ],
      ['attempts', `${attempts} started, ${repeated} of them retries after a kill`],
      ['fencing errors', mustBeNone(fencesBroken)],
      ['failover', bounded(recovery.failoverMs)],
      ['reassignment', `${bounded(recovery.reassignmentMs)}  of ${recovery.reassigned} tasks`],
      ['coordinator', `unavailable for ${formatMs(recovery.outageMs)}`],
    ],
    output,
  );
  const verdict = isVerified(evidence)
    ? green(bold(`No task was lost, and none finished twice. (${formatDuration(tookMs)})`))
    : red(bold('Verification failed.'));
  return `${details}\n\n${verdict}`;
}

function formatMs(ms: number): string {
  return `${ms.toLocaleString('en')} ms`;
}
