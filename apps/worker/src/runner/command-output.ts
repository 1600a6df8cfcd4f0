import { OutputTail } from '@reeve/attempts/attempt';

const TAIL_BYTES = 8 * 1024;

export type Stream = 'stdout' | 'stderr';

export interface RecordedOutput {
  readonly stdout: string;
  readonly stderr: string;
  readonly stdoutTruncated?: true;
  readonly stderrTruncated?: true;
}

/** The output of a command that goes into its result or error. */
export class CommandOutput {
  readonly #streams: Readonly<Record<Stream, OutputTail>>;
  readonly #resultBytesMax: number;

  constructor(resultBytesMax: number) {
    const bytesMax = Math.max(resultBytesMax, TAIL_BYTES);
    this.#streams = { stdout: new OutputTail(bytesMax), stderr: new OutputTail(bytesMax) };
    this.#resultBytesMax = resultBytesMax;
  }

  push(stream: Stream, chunk: Buffer): void {
    this.#streams[stream].push(chunk);
  }

  /** The result of a successful command. To fit the result limit, standard error is cut to its tail first, if that is enough. */
  toResult(): RecordedOutput & { readonly exitCode: 0 } {
    const result = { exitCode: 0, ...this.#record() } as const;
    if (this.#fits(result)) return result;
    const keepsStdout = this.#fits({ ...result, stderr: result.stderr.slice(-TAIL_BYTES), stderrTruncated: true });
    this.#streams[keepsStdout ? 'stderr' : 'stdout'].read(TAIL_BYTES);
    const shorter = { exitCode: 0, ...this.#record() } as const;
    return this.#fits(shorter) ? shorter : { exitCode: 0, ...this.tails() };
  }

  /** The last 8 KiB of each stream. */
  tails(): RecordedOutput {
    return this.#record(TAIL_BYTES);
  }

  #record(bytesMax?: number): RecordedOutput {
    const [stdout, stderr] = [this.#streams.stdout.read(bytesMax), this.#streams.stderr.read(bytesMax)];
    return {
      stdout: stdout.text,
      stderr: stderr.text,
      ...(stdout.isTruncated && { stdoutTruncated: true }),
      ...(stderr.isTruncated && { stderrTruncated: true }),
    };
  }

  #fits(result: RecordedOutput): boolean {
    return Buffer.byteLength(JSON.stringify(result)) <= this.#resultBytesMax;
  }
}
