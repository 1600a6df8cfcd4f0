import { describe, expect, test } from '@jest/globals';
import type { TaskId, TaskReport } from '@reeve/sdk';
import { type AttemptResult, completeAttempt, pastAttempts, type RetryRecord, toResumed } from '@reeve/tasks';
import { type LogSources, streamAttemptLog } from '../src/task-logs/attempt-text.ts';

const taskId = '0198f2a1-7c3e-7d10-8a51-3f0c9d2e4b17' as TaskId;
const TAIL_BYTES = 4;
const error = { code: 'handler_failed', message: 'boom' };
const RESULTS = {
  suspend: { kind: 'failed', error, retry: 'resume', wake: { signals: ['go'] } },
  fail: { kind: 'failed', error, retry: 'policy' },
  succeed: { kind: 'succeeded', result: 1 },
} satisfies Record<string, AttemptResult>;

type Pass = readonly [output: string, end: keyof typeof RESULTS];

/** Returns the task's reports during and after each pass. */
function run(passes: readonly Pass[], { isOldWorker = false } = {}): readonly TaskReport[] {
  let retry: RetryRecord | undefined;
  return passes.flatMap(([output, end], at) => {
    const assignment = { attempt: at + 1, workersLost: 0, repeat: 'repeatable', workerId: `w${at}` } as const;
    const running = { assignment, retry };
    const resumed = toResumed(retry);
    const text = (resumed?.output?.tail ?? '') + output;
    const log = text.length > TAIL_BYTES ? `…${text.slice(-TAIL_BYTES)}` : text;
    const written = output === '' ? {} : { log, logBytes: isOldWorker ? 0 : output.length };
    const attempt = { taskId, workerId: `w${at}`, assignment, history: retry?.history, resumed, ...written };
    const policy = { attemptsMax: 9, backoffMs: 0, backoffMaxMs: 0 };
    const completion = completeAttempt(attempt, RESULTS[end], { now: 0, random: () => 0, policy });
    retry = completion.kind === 'retry' ? completion.record : undefined;
    const ended = completion.kind === 'final' ? { status: completion.status } : { retry };
    return [running, ended].map((records) => ({ taskId, ...records, attempts: pastAttempts(records) }) as TaskReport);
  });
}

interface Reading {
  /** The report of each poll. Default: only the last one. */
  readonly polls?: readonly TaskReport[];
  readonly attempt?: number;
  readonly from?: number;
  /** The recorded attempts whose workers exit after them. */
  readonly gone?: readonly number[];
  readonly isArchived?: boolean;
}

/** A running pass has not written its last byte yet. A gap is shown as its size. */
async function read(passes: readonly Pass[], reading: Reading = {}): Promise<string> {
  const { polls = run(passes).slice(-1), attempt = 1, from = 0, gone = [], isArchived } = reading;
  const reports = [...polls];
  const toBytes = (recorded: number) => Buffer.from(passes[recorded - 1]?.[0] ?? '');
  const sources: LogSources = {
    task: { taskId, describe: async () => reports.shift() as TaskReport },
    logs: {
      read: async ({ attempt: recorded, workerId, state }, at) => {
        const all = toBytes(recorded).subarray(0, state === 'running' ? -1 : undefined);
        if (workerId === undefined || all.length === 0 || (state === 'over' && gone.includes(recorded)))
          return undefined;
        return { from: Math.min(at, all.length), bytes: all.subarray(at, at + 3), total: all.length };
      },
    },
    archive: async (_, at) => (isArchived ? { from: 0, bytes: toBytes(at), total: toBytes(at).length } : undefined),
  };
  const { signal } = new AbortController();
  let text = '';
  for await (const part of streamAttemptLog(sources, {
    attempt,
    from,
    until: 'to its end',
    signal,
    wait: async () => {},
  }))
    text += part.kind === 'text' ? part.bytes : `[${part.kind === 'gap' ? part.bytes : '?'}]`;
  return text;
}

const PASSES: readonly Pass[] = [
  ['abcdefg', 'suspend'],
  ['', 'suspend'],
  ['hijklm', 'suspend'],
  ['no', 'succeed'],
];
const WHOLE = 'abcdefghijklmno';

describe('streamAttemptLog()', () => {
  test('yields each byte once, whichever states its polls see', async () => {
    const reports = run(PASSES);
    for (let seen = 2 ** (reports.length - 1); seen < 2 ** reports.length; seen += 1) {
      const polls = reports.flatMap((report, at) => ((seen >> at) & 1 ? [report, report] : []));
      expect(await read(PASSES, { polls })).toBe(WHOLE);
    }
  });

  test('starts at any offset from either end', async () => {
    for (let from = -20; from <= 20; from += 1) expect(await read(PASSES, { from })).toBe(WHOLE.slice(from));
  });

  test('takes the output of a lost worker from history, or reports the gap', async () => {
    expect(await read(PASSES, { gone: [1, 3, 4], isArchived: true })).toBe(WHOLE);
    expect(await read(PASSES, { gone: [3] })).toBe('abcdefg[4]lmno');
    expect(await read(PASSES, { gone: [1, 3, 4] })).toBe('[11]lmno');
  });

  test('keeps the logs of attempts apart, and the log of one whose last resumption is silent', async () => {
    const passes: readonly Pass[] = [
      ['abc', 'suspend'],
      ['def', 'fail'],
      ['ghijk', 'suspend'],
      ['', 'succeed'],
    ];
    expect([await read(passes), await read(passes, { attempt: 2 })]).toEqual(['abcdef', 'ghijk']);
  });

  test('reports the output before the last 50 segments as a gap', async () => {
    const passes = Array.from({ length: 60 }, (_, at): Pass => ['x', at < 59 ? 'suspend' : 'succeed']);
    expect(await read(passes)).toBe(`[10]${'x'.repeat(50)}`);
  });

  test('does not repeat a stored tail whose offset is unknown', async () => {
    const plain: readonly Pass[] = [[WHOLE, 'succeed']];
    expect(await read(plain, { polls: run(plain), gone: [1] })).toBe(WHOLE);
    expect(await read(plain, { gone: [1] })).toBe('[?]…lmno');
    const polls = run(PASSES, { isOldWorker: true }).flatMap((report) => [report, report]);
    expect(await read(PASSES, { polls })).toBe(WHOLE);
  });
});
