import { expect, test } from '@jest/globals';
import {
  changedSpec,
  completeFirstLine,
  decodeSpec,
  decodeStatus,
  dropValues,
  encodeSpec,
  encodeStatus,
  RECORD_BYTES_MAX,
  type TaskSpec,
} from '@reeve/tasks';
import * as fc from 'fast-check';
import { specOf } from './fixtures.ts';

const largeValue = fc.jsonValue().map((value) => JSON.parse(JSON.stringify({ value, text: '"input":\n'.repeat(200) })));

const withPayload = (payload: unknown, handler = 'resize'): TaskSpec =>
  specOf({ work: { kind: 'handler', handler, payload }, queue: 'images', tags: { payload: 'result' } });

function expectOutline(data: Buffer, decode: (data: Buffer | null) => unknown): void {
  const [line = '', ...rest] = String(data).split('\n');
  expect(rest).toHaveLength(1);
  const outline = dropValues(completeFirstLine(Buffer.from(line)) as Buffer) as Buffer;
  expect(decode(outline)).toEqual(decode(dropValues(data) as Buffer));
}

test.each<[string, (value: unknown) => TaskSpec]>([
  ['a handler', withPayload],
  ['a workflow', (input) => withPayload({ input, workflow: { name: 'nap', steps: {} } }, 'workflow:nap')],
])('the first line of the spec of %s has all but its large value, also after a change', async (_, toSpec) => {
  await fc.assert(
    fc.property(largeValue, (value) => {
      const data = encodeSpec(toSpec(value));
      expect(decodeSpec(data)).toEqual(toSpec(value));
      expectOutline(data, decodeSpec);
      const moved = changedSpec(data, { queue: 'other' });
      expect(decodeSpec(moved)).toEqual({ ...toSpec(value), queue: 'other', moved: 1 });
      expectOutline(moved, decodeSpec);
    }),
  );
});

test('the first line of a status has all but its large result', async () => {
  await fc.assert(
    fc.property(largeValue, (result) => {
      const status = { outcome: 'succeeded', result, attempts: 1, finishedAt: 2 } as const;
      expect(decodeStatus(encodeStatus(status))).toEqual(status);
      expectOutline(encodeStatus(status), decodeStatus);
    }),
  );
});

test('a small spec, and one at the size limit, have one line', () => {
  const small = encodeSpec(withPayload(''));
  const full = encodeSpec(withPayload('x'.repeat(RECORD_BYTES_MAX - small.length)));
  expect([small.includes('\n'), full.includes('\n'), full.length]).toEqual([false, false, RECORD_BYTES_MAX]);
});
