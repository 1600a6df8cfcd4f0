import { setInterval } from '@reeve/base/timers';
import type { Progress as TaskProgress } from '@reeve/sdk';
import { Presets, SingleBar } from 'cli-progress';
import type { Output } from './output.ts';
import { plainText } from './terminal-text.ts';

/** A progress bar. Does nothing unless it is on a terminal. */
export interface Progress {
  advance(count: number): void;
  /** Clears the bar, calls `write`, and redraws the bar. */
  giveWay(write: () => void): void;
  stop(): void;
}

export interface ProgressOptions {
  /** The unit being counted, such as `submitted`. */
  readonly label: string;
  /** 0 if unknown. */
  readonly total: number;
  readonly stream: BarStream;
}

/** The stream to draw on, or undefined to disable bars. */
export type BarStream = NodeJS.WriteStream | undefined;

/** Returns standard error if it is a terminal that supports cursor movement and the output format is text. */
export function barStream(
  { format }: Pick<Output, 'format'>,
  { stderr, env }: Pick<NodeJS.Process, 'stderr' | 'env'> = process,
): BarStream {
  return format === 'text' && stderr.isTTY && env.TERM !== 'dumb' ? stderr : undefined;
}

const silent: Progress = { advance() {}, giveWay: (write) => write(), stop() {} };

export function showProgress({ label, total, stream }: ProgressOptions): Progress {
  if (stream === undefined) return silent;
  const format = total === 0 ? `{value} ${label}` : `{bar} {percentage}%  {value} of {total} ${label}`;
  const bar = new SingleBar({ format, stream, clearOnComplete: true, hideCursor: true }, Presets.shades_classic);
  bar.start(total, 0);
  return { advance: (count) => bar.increment(count), giveWay: interrupter(bar, stream), stop: () => bar.stop() };
}

const LINE_INTERVAL_MS = 10_000;

/** Stands in for a bar in a pipe or log. A command that ends within the first interval prints nothing. */
export function showProgressLines(label: string, output: Pick<Output, 'note'>): Progress {
  let done = 0;
  const timer = setInterval(() => output.note(`Still running: ${done} ${label}`), LINE_INTERVAL_MS).unref();
  const advance = (count: number) => {
    done += count;
  };
  return { ...silent, advance, stop: () => clearInterval(timer) };
}

/** The progress bar of one task. It appears when the task first reports progress. */
export interface TaskBar extends Pick<Progress, 'giveWay' | 'stop'> {
  show(progress: TaskProgress | undefined): void;
}

export function showTaskProgress(stream: BarStream): TaskBar {
  if (stream === undefined) return { ...silent, show() {} };
  const format = '{bar} {percentage}%  {note}';
  const bar = new SingleBar({ format, stream, clearOnComplete: true, hideCursor: true }, Presets.shades_classic);
  const giveWay = interrupter(bar, stream);
  return {
    show(progress) {
      if (progress === undefined) return;
      const note = { note: plainText(progress.note ?? '').replaceAll('\n', ' ') };
      const percent = Math.floor(progress.fraction * 100);
      if (bar.isActive) bar.update(percent, note);
      else bar.start(100, percent, note);
    },
    giveWay: (write) => (bar.isActive ? giveWay(write) : write()),
    stop: () => bar.stop(),
  };
}

function interrupter(bar: SingleBar, stream: NodeJS.WriteStream): Progress['giveWay'] {
  return (write) => {
    stream.cursorTo(0);
    stream.clearLine(0);
    write();
    bar.render();
  };
}
