import { describe, expect, test } from '@jest/globals';
import {
  decodeStreamPage,
  encodeStreamPage,
  listStreamEvents,
  parseEventId,
  STREAM_BYTES_MAX,
  STREAM_START,
  type StreamHead,
  StreamLog,
  type StreamPage,
  type StreamWrite,
  toCursorPage,
} from '@reeve/tasks';

const chunk = (value: string): StreamWrite => ({ kind: 'chunk', stream: 'answer', json: JSON.stringify(value) });
const END_OF_PAGE = { fence: 7, position: 1 };

function fillPageAndApply(writes: readonly StreamWrite[]): StreamHead {
  const log = new StreamLog({ submittedAt: 1, fence: 7, run: 0 });
  log.apply([{ kind: 'begin' }, chunk('first'), chunk('x'.repeat(2_000))]);
  return log.apply(writes).head as StreamHead;
}

test('a reader at the end of a sealed page needs only the head', () => {
  const head = fillPageAndApply([chunk('next')]);
  expect(toCursorPage(END_OF_PAGE, head)).toBe(1);
  expect(listStreamEvents([head], END_OF_PAGE)?.events).toMatchObject([{ value: 'next' }]);
});

test.each([
  ['within the page', { ...END_OF_PAGE, position: 0 }],
  ['of another attempt', { ...END_OF_PAGE, fence: 6 }],
])('a cursor %s needs the sealed page', (_, cursor) => {
  expect(toCursorPage(cursor, fillPageAndApply([chunk('next')]))).toBe(0);
});

test('a new beginning voids the chunks of a reader at the end of the last page', () => {
  expect(listStreamEvents([fillPageAndApply([{ kind: 'begin' }, chunk('next')])], END_OF_PAGE)).toBeUndefined();
});

describe('a later attempt', () => {
  /** Continues a log that has one sealed page and a published state. */
  function continueLog(submittedAt: number, run = 0): StreamLog {
    const log = new StreamLog({ submittedAt: 1, fence: 7, run: 0 });
    log.apply([{ kind: 'begin', owner: 'journal' }, chunk('x'.repeat(2_000))]);
    const { head, sealed } = log.apply([chunk('next'), publish('"second"', 2)]);
    return new StreamLog({ submittedAt, fence: 8, run }, { head: head as StreamHead, pages: sealed });
  }

  const publish = (json: string, write: number): StreamWrite => ({
    kind: 'publish',
    json,
    replay: { outcome: 0, write },
  });

  test('drops exactly the sealed pages when it starts over, and keeps the state', () => {
    expect(continueLog(1).apply([{ kind: 'begin' }])).toMatchObject({ droppedPages: [0], head: { stateBytes: 8 } });
  });

  test('of a resubmitted task inherits neither chunks nor state', () => {
    const begin = { kind: 'begin', owner: 'journal' } as const;
    expect(continueLog(1).apply([begin]).head).toBeUndefined();
    expect(continueLog(2).apply([begin]).head).toMatchObject({ segments: [], stateBytes: undefined });
  });

  test('replays an earlier state silently, unless it is a manual retry', () => {
    expect([0, 1].map((run) => continueLog(1, run).apply([publish('"first"', 1)]).state)).toEqual([
      undefined,
      '"first"',
    ]);
  });
});

/** Stores the changes of a log as a coordinator would. */
class StoredLog {
  readonly #pages = new Map<number, Buffer>();
  #fence = 1;
  #log = new StreamLog({ submittedAt: 1, fence: 1, run: 0 });

  get bytes(): number {
    return [...this.#pages.values()].reduce((sum, { length }) => sum + length, 0);
  }

  get pages(): StreamPage[] {
    return [...this.#pages.values()].map((data) => decodeStreamPage(data) as StreamPage);
  }

  get chunks() {
    return listStreamEvents(this.pages, STREAM_START)?.events ?? [];
  }

  /** Returns the code of the failure, if any. */
  apply(writes: readonly StreamWrite[]): string | undefined {
    const { head, sealed, erased, failure } = this.#log.apply(writes);
    for (const page of [...erased, ...sealed, ...(head ? [head] : [])])
      this.#pages.set(page.page, encodeStreamPage(page));
    return failure?.code;
  }

  /** Continues in another attempt. */
  reload(): void {
    const { pages } = this;
    this.#fence += 1;
    this.#log = new StreamLog(
      { submittedAt: 1, fence: this.#fence, run: 0 },
      { head: pages.pop() as StreamHead, pages },
    );
  }
}

describe('the limit', () => {
  const write = (step: string, stream: string, value: unknown) =>
    ({ kind: 'chunk', step, stream, json: JSON.stringify(value) }) as const;

  test('counts the values, to the byte, and not their headers', () => {
    const log = new StoredLog();
    const names = ['a', 'b'].map((name) => name.repeat(128));
    const batch = Array.from({ length: 1_024 }, (_, at) => write('model', names[at % 2] as string, 'x'.repeat(62)));
    for (let index = 0; index < STREAM_BYTES_MAX / 65_536; index += 1) {
      if (index === 60) log.reload();
      expect(log.apply(batch)).toBeUndefined();
    }
    expect(log.apply([write('model', 'a', 1)])).toBe('stream_limit');
    expect(log.chunks.filter(({ stream }, at) => stream === names[at % 2])).toHaveLength(65_536);
    expect(log.bytes).toBeLessThan(11 * 2 ** 20);
  });

  test('erases void chunks between valid ones, which keep their ids', () => {
    const log = new StoredLog();
    let early: readonly { readonly id: string }[] = [];
    for (let attempt = 1; attempt <= 12; attempt += 1) {
      if (attempt % 5 === 0) log.reload();
      log.apply([{ kind: 'step', step: 'flaky' }]);
      for (let index = 0; index < 50; index += 1) {
        const large = write('flaky', 'out', `${attempt}`.padEnd(15_000));
        expect(log.apply([large, write('steady', 'out', index), large])).toBeUndefined();
      }
      expect(log.bytes).toBeLessThan(STREAM_BYTES_MAX + 200_000);
      if (attempt === 1) early = log.chunks.filter(({ step }) => step === 'steady');
    }
    const [flaky, steady] = ['flaky', 'steady'].map((name) => log.chunks.filter(({ step }) => step === name));
    expect(flaky?.map((event) => event.type === 'chunk' && Number(event.value))).toEqual(Array(100).fill(12));
    expect([steady?.length, steady?.slice(0, 50), log.chunks.length]).toEqual([600, early, 700]);
    const resumed = listStreamEvents(log.pages, parseEventId(early[0]?.id ?? '') ?? STREAM_START);
    expect(resumed?.events).toContainEqual(expect.objectContaining({ type: 'reset', step: 'flaky' }));
  });
});
