import {
  decodeStreamPage,
  encodeStreamPage,
  locateSegments,
  type StreamPage,
  type StreamSegment,
} from './stream-records.ts';

/** The chunks that a step has written to a stream since its last reset. */
interface Written {
  /** The position of the first. */
  readonly start: number;
  bytes: number;
}

/** A sealed page without its void chunks. */
export interface ErasedPage {
  readonly page: StreamPage;
  /** Its size as stored. */
  readonly bytes: number;
  readonly freedBytes: number;
}

/** Knows which chunks of a log are valid, and erases the others from its sealed pages. */
export class ValidChunks {
  #bytes = 0;
  /** By step and stream. */
  readonly #written = new Map<string, Map<string, Written>>();
  /** The sealed pages with chunks of steps, in order. They are kept encoded, which takes a fraction of the memory. */
  readonly #pages = new Map<number, { readonly data: Buffer; readonly steps: ReadonlySet<string> }>();
  readonly #pagesWithVoid = new Set<number>();

  /** The size of the valid chunks as JSON. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The streams in which a step has valid chunks, each with the position of the first. */
  listStreams(step: string): readonly (readonly [string, number])[] {
    return [...(this.#written.get(step) ?? [])].map(([stream, { start }]) => [stream, start]);
  }

  /** Counts chunks of this size from `start` on, or a reset. */
  add({ stream, step, voids }: Omit<StreamSegment, 'fence' | 'values'>, start: number, bytes: number): void {
    if (voids === undefined) this.#bytes += bytes;
    if (step === undefined) return;
    const byStream = this.#written.get(step) ?? new Map<string, Written>();
    const written = byStream.get(stream) ?? { start, bytes: 0 };
    this.#written.set(step, byStream);
    if (voids === undefined) {
      written.bytes += bytes;
      byStream.set(stream, written);
      return;
    }
    this.#bytes -= written.bytes;
    byStream.delete(stream);
    for (const [page, { steps }] of this.#pages) if (steps.has(step)) this.#pagesWithVoid.add(page);
  }

  /** Call it once the entries of the page are counted. */
  seal(page: StreamPage): void {
    const steps = new Set(page.segments.flatMap(({ step, voids }) => (voids === undefined ? (step ?? []) : [])));
    if (steps.size === 0) return void this.#pages.delete(page.page);
    this.#pages.set(page.page, { data: encodeStreamPage(page), steps });
    if (locateSegments([page]).some(({ segment, start }) => this.#isVoid(segment, start)))
      this.#pagesWithVoid.add(page.page);
  }

  /** Erases one page for each value that the caller takes, oldest first, because live readers are at the newest. */
  *erase(): Generator<ErasedPage> {
    for (const number of [...this.#pagesWithVoid].sort((a, b) => a - b)) {
      const { data = null } = this.#pages.get(number) ?? {};
      const stored = decodeStreamPage(data) as StreamPage;
      const page = { ...stored, segments: this.#withoutVoid(stored) };
      const bytes = encodeStreamPage(page).length;
      this.#pagesWithVoid.delete(number);
      this.seal(page);
      yield { page, bytes, freedBytes: (data?.length ?? 0) - bytes };
    }
  }

  #isVoid({ stream, step, voids }: StreamSegment, start: number): boolean {
    if (step === undefined || voids !== undefined) return false;
    return start < (this.#written.get(step)?.get(stream)?.start ?? Number.POSITIVE_INFINITY);
  }

  /** Replaces void chunks with fillers, so that later entries keep their positions, which readers use as event ids. */
  #withoutVoid(page: StreamPage): StreamSegment[] {
    const segments: StreamSegment[] = [];
    for (const { segment, start } of locateSegments([page])) {
      const last = segments.at(-1);
      const { fence, values } = segment;
      if (!isFiller(segment) && !this.#isVoid(segment, start)) segments.push(segment);
      else if (isFiller(last) && last?.fence === fence) for (const _ of values) last.values.push(0);
      else segments.push({ fence, ...FILLER, values: values.map(() => 0) });
    }
    while (isFiller(segments.at(-1))) segments.pop();
    return segments;
  }
}

/** A filler is stored as a reset of a position that no reader reaches, which readers of every release skip. */
const FILLER = { stream: '', voids: Number.MAX_SAFE_INTEGER };

function isFiller(segment: StreamSegment | undefined): boolean {
  return segment?.stream === FILLER.stream;
}
