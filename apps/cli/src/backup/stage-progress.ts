import { type BarStream, type Progress, showProgress } from '../output/progress.ts';

/** Shows one progress bar for each stage of a backup or restore. */
export class StageProgress {
  readonly #stream: BarStream;
  #bar: Progress | undefined;

  constructor(stream?: BarStream) {
    this.#stream = stream;
  }

  /** @param total 0 if it is unknown */
  begin(label: string, total = 0): void {
    this.stop();
    this.#bar = showProgress({ label, total, stream: this.#stream });
  }

  advance(count: number): void {
    this.#bar?.advance(count);
  }

  stop(): void {
    this.#bar?.stop();
    this.#bar = undefined;
  }
}
