import type { Output } from '@reeve/command/output/output';
import { type BarStream, type Progress, showProgress, showProgressLines } from '@reeve/command/output/progress';

/** Shows one progress bar for each stage of a backup or restore. */
export class StageProgress {
  readonly #stream: BarStream;
  readonly #output: Pick<Output, 'note'> | undefined;
  #bar: Progress | undefined;

  /** @param output gets lines in place of the bars if there is no stream */
  constructor(stream?: BarStream, output?: Pick<Output, 'note'>) {
    this.#stream = stream;
    this.#output = output;
  }

  /** @param total 0 if it is unknown */
  begin(label: string, total = 0): void {
    this.stop();
    const [stream, output] = [this.#stream, this.#output];
    this.#bar =
      stream === undefined && output !== undefined
        ? showProgressLines(label, output)
        : showProgress({ label, total, stream });
  }

  advance(count: number): void {
    this.#bar?.advance(count);
  }

  stop(): void {
    this.#bar?.stop();
    this.#bar = undefined;
  }
}
