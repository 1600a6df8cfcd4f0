import { createHash } from 'node:crypto';
import type { OutputPiece } from '@reeve/attempts/attempt/messages';
import { OutputTail } from '@reeve/attempts/attempt/output-tail';
import { type Attempt, LOG_BYTES_MAX, type ReplayPosition, type Resumed } from '@reeve/tasks';

/** Bounds the retry record. A workflow repeats any further lines when it resumes. */
const HASHES_MAX = 2_000;

/** Collects an attempt's output for the task's record, without the lines that were logged before a suspension. */
export class OutputRecorder {
  readonly #tail = new OutputTail(LOG_BYTES_MAX);
  readonly #earlierPosition: ReplayPosition | undefined;
  readonly #earlierHashes: ReadonlySet<string>;
  readonly #hashes: string[];
  #position: ReplayPosition | undefined;
  #bytes = 0;
  #hasStderr = false;
  #isInterleaved = false;

  constructor(earlier: Resumed['output']) {
    const { position, hashes = [] } = earlier?.logged ?? {};
    this.#earlierPosition = position;
    this.#earlierHashes = new Set(hashes);
    this.#position = position;
    this.#hashes = [...hashes];
    if (earlier !== undefined) this.#tail.push(Buffer.from(earlier.tail));
  }

  /** Whether standard output has followed standard error, so that the two streams alone do not give the order. */
  get isInterleaved(): boolean {
    return this.#isInterleaved;
  }

  /** Returns the pieces that are new. */
  record(pieces: readonly OutputPiece[]): readonly OutputPiece[] {
    const added = pieces.filter((piece) => !this.#isLogged(piece));
    for (const { text, replay, stream } of added) {
      this.#hasStderr ||= stream === 'stderr';
      this.#isInterleaved ||= this.#hasStderr && stream === 'stdout';
      const bytes = Buffer.from(text);
      this.#tail.push(bytes);
      this.#bytes += bytes.length;
      if (replay !== 'same text') this.#position = replay ?? this.#position;
      else if (this.#hashes.length < HASHES_MAX) this.#hashes.push(toHash(text));
    }
    return added;
  }

  finish(tailBytesMax: number): Pick<Attempt, 'log' | 'logBytes' | 'logged'> {
    const [position, hashes] = [this.#position, this.#hashes];
    const logged = hashes.length > 0 ? { hashes } : position && { position };
    return { log: this.#tail.toLog(tailBytesMax), logBytes: this.#bytes, logged };
  }

  #isLogged({ text, replay }: OutputPiece): boolean {
    if (replay === 'same text') return this.#earlierHashes.has(toHash(text));
    const last = this.#earlierPosition;
    if (replay === undefined || last === undefined) return false;
    return replay.outcome === last.outcome ? replay.write <= last.write : replay.outcome < last.outcome;
  }
}

function toHash(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 8);
}
