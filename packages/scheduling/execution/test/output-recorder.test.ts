import { expect, test } from '@jest/globals';
import type { OutputPiece } from '@reeve/attempts/attempt/messages';
import type { Resumed } from '@reeve/tasks';
import { OutputRecorder } from '../src/session/output-recorder.ts';

type Write = Pick<OutputPiece, 'text' | 'replay'>;

/** Returns the tail after passes that are separated by suspensions. */
function record(...passes: readonly (readonly Write[])[]): string | undefined {
  let earlier: Resumed['output'];
  for (const writes of passes) {
    const recorder = new OutputRecorder(earlier);
    recorder.record(writes.map((write) => ({ at: 0, stream: 'log', ...write })));
    const { log = '', logged } = recorder.finish(100);
    earlier = { tail: log, bytes: log.length, logged };
  }
  return earlier?.tail;
}

test('OutputRecorder drops replayed output by its position, and keeps the output of steps', () => {
  const at = (outcome: number, write: number, text: string) => ({ text, replay: { outcome, write } });
  const replayed = [at(0, 1, 'A'), at(1, 1, 'B')];
  const last = [...replayed, at(1, 2, 'c'), { text: 's' }, at(2, 1, 'a')];
  expect(record([at(0, 1, 'a'), { text: 's' }, at(1, 1, 'b')], replayed.slice(0, 1), last)).toBe('asbcsa');
});

test('OutputRecorder drops the replayed lines of a workflow in any order', () => {
  const lines = (texts: string) => [...texts].map((text): Write => ({ text, replay: 'same text' }));
  expect(record(lines('ab'), lines('bca'), lines('dcab'))).toBe('abcd');
});
