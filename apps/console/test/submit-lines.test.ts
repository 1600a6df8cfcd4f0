import { PassThrough } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { ReeveError, type TaskHandle, type TaskRequest } from '@reeve/sdk';
import { type LineResponse, submitLines } from '../src/api/tasks/submit-lines.ts';
import { RIGHTS, toRights } from '../src/auth/rights.ts';

const TAKEN = '01989d2e-6f00-7abc-8def-0123456789ab';
const FREE = '01989d2e-6f00-7abc-8def-0123456789ac';

/** Like the SDK, reports a conflict only after the rest of the batch is stored. */
class Tasks {
  readonly submitted: TaskRequest[] = [];

  submitAll = async (requests: Iterable<TaskRequest>): Promise<readonly TaskHandle[]> => {
    const all = [...requests];
    const isNew = ({ id }: TaskRequest) => id === undefined || this.submitted.every((known) => known.id !== id);
    this.submitted.push(...all.filter((request) => request.id !== TAKEN && isNew(request)));
    if (all.some(({ id }) => id === TAKEN)) throw new ReeveError({ code: 'task_exists' }, 'taken');
    return all.map(({ id = 'made' }) => ({ taskId: id, joined: false }) as unknown as TaskHandle);
  };
}

function submit(tasks: Tasks) {
  const input = new PassThrough();
  const responses = submitLines(
    {
      reeve: tasks,
      signal: new AbortController().signal,
      caller: { kind: 'key', id: 'test', name: 'test', rights: toRights(RIGHTS) },
      audit: { onReplay: () => {}, end: () => {} },
      prepare: async (request) => request,
      findForeignIds: async () => new Set(),
      checkDuplicate: async () => {},
      readSpec: async () => undefined,
    },
    input,
  );
  return { input, responses };
}

async function all(responses: AsyncIterable<LineResponse>): Promise<readonly object[]> {
  const told: object[] = [];
  for await (const answer of responses)
    told.push('problem' in answer ? { line: answer.line, code: answer.problem.code } : answer);
  return told;
}

const line = (more: object = {}) => `${JSON.stringify({ argv: ['true'], ...more })}\n`;

describe('submitLines()', () => {
  test('rejects only the line whose id is taken, and submits no other line twice', async () => {
    const tasks = new Tasks();
    const { input, responses } = submit(tasks);
    input.end([line(), line({ id: FREE }), line({ id: TAKEN }), line()].join(''));
    expect(await all(responses)).toEqual([
      { line: 1, taskId: 'made' },
      { line: 2, taskId: FREE },
      { line: 3, code: 'task_exists' },
      { line: 4, taskId: 'made' },
    ]);
    expect(tasks.submitted).toHaveLength(3);
  });

  test('rejects only the line that is not UTF-8, and joins a character split across chunks', async () => {
    const tasks = new Tasks();
    const { input, responses } = submit(tasks);
    const text = line({ tags: { name: 'Müller' } });
    const bytes = Buffer.concat([Buffer.from(text, 'latin1'), Buffer.from(text)]);
    const middle = bytes.indexOf('ü') + 1;
    input.write(bytes.subarray(0, middle));
    expect((await responses.next()).value).toMatchObject({ line: 1, problem: { code: 'invalid_argument' } });
    input.end(bytes.subarray(middle));
    expect(await all(responses)).toEqual([{ line: 2, taskId: 'made' }]);
    expect(tasks.submitted).toMatchObject([{ tags: { name: 'Müller' } }]);
  });

  test('answers each line before the next arrives', async () => {
    const { input, responses } = submit(new Tasks());
    input.write(line());
    expect(await responses.next()).toEqual({ done: false, value: { line: 1, taskId: 'made' } });
    input.end(line());
    expect(await all(responses)).toEqual([{ line: 2, taskId: 'made' }]);
  });

  test('reports an oversized line without closing the connection', async () => {
    const { input, responses } = submit(new Tasks());
    input.write(`\uFEFF${line()}`);
    input.write('x'.repeat(48 * 2 ** 20 + 1));
    expect(await all(responses)).toEqual([
      { line: 1, taskId: 'made' },
      { line: 2, code: 'too_large' },
    ]);
    expect(input.destroyed).toBe(false);
  });
});
