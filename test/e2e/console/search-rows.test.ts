import { expect, test } from '@jest/globals';
import { type IndexFilter, isValidSearch, matchesMasked, TaskIndex } from '@reeve/task-index';
import { isTag, newTaskId, SensitiveHandlers, SPEC_DEFAULTS, type TaskSpec } from '@reeve/tasks';
import * as fc from 'fast-check';
import { filter as filterSchema } from '../../../apps/console/src/api/schemas/task-filter.ts';
import { previewWork } from '../../../apps/console/src/api/tasks/payload-preview.ts';
import { restrictFilter } from '../../../apps/console/src/auth/caller.ts';
import { parseSearch, toFilter } from '../../../apps/console-web/src/data/search-syntax.ts';

const status = { outcome: 'succeeded', attempts: 1, finishedAt: 2_000 } as const;
const sensitive = new SensitiveHandlers();
const quote = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;

/** Adds a task to an index. Returns whether the index and history find it by a typed search. */
function store(random: Uint8Array, fields: Partial<TaskSpec> & Pick<TaskSpec, 'work'>) {
  const run = { taskId: newTaskId(1_000, random), spec: { ...SPEC_DEFAULTS, submittedAt: 1_000, ...fields }, status };
  const index = new TaskIndex({ sensitive });
  index.ended(run.taskId, status);
  index.learnSpec(run.taskId, run.spec);
  const find = (text: string, restrict = (filter: IndexFilter) => filter) => {
    const filter = restrict(filterSchema.parse((toFilter(parseSearch(text)) as { filter: unknown }).filter));
    return [index.count(filter) === 1, matchesMasked(run, filter, sensitive)];
  };
  return { ...run, find };
}

const words = fc.stringMatching(/^[a-zA-Z0-9éÜЖ@.-]{1,8}( [a-zA-Z0-9éÜЖ@.-]{1,8}){0,2}$/);
const text = fc.oneof(
  words,
  fc.string({ minLength: 1 }).filter((value) => isTag('a', value)),
);
const name = fc.stringMatching(/^[a-z][a-zA-Z0-9-]{0,10}$/);
const work = fc.oneof(
  fc.record({
    kind: fc.constant('handler' as const),
    handler: name,
    payload: fc.dictionary(name, fc.oneof(text, fc.integer(), fc.array(words, { maxLength: 2 })), { maxKeys: 2 }),
  }),
  fc.record({ kind: fc.constant('command' as const), argv: fc.array(text, { minLength: 1, maxLength: 3 }) }),
);

test('whatever a row shows finds that row, in the index and in history', async () => {
  const row = fc.record({ work, queue: name, childKey: text, tags: fc.record({ release: words, note: text }) });
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 10, maxLength: 10 }), row, (random, fields) => {
      const { taskId, spec, find } = store(random, fields);
      const { work, queue, childKey, tags } = fields;
      const shown = [
        work.kind === 'handler' ? work.handler : `$ ${work.argv[0]}`,
        previewWork(spec),
        childKey,
        tags.note,
      ];
      const typed = [taskId.slice(-8), queue, tags.release.toUpperCase(), `release=${tags.release}`];
      typed.push(`note=${quote(tags.note)}`, `state:succeeded ${queue} ${tags.release}`);
      for (const one of [...typed, ...shown.filter(isValidSearch).map(quote)]) {
        expect([one, find(one)]).toEqual([one, [true, true]]);
        // No further word is ignored.
        expect([one, find(`${one} "nowhere-ø"`)]).toEqual([one, [false, false]]);
      }
    }),
    { numRuns: 100 },
  );
});

test('a search finds neither sensitive values, nor payloads without the right, nor the id of a parent', () => {
  const parent = newTaskId(1, new Uint8Array(10).fill(0xad));
  const payload = { card: 'secret', user: 'grace' };
  const fields = { queue: 'mail', sensitive: ['card'], parent };
  const { find } = store(new Uint8Array(10), { work: { kind: 'handler', handler: 'pay', payload }, ...fields });
  const findAs = (text: string, rights: object, queues?: string[]) =>
    find(text, (filter) =>
      restrictFilter({ kind: 'key', id: 'k', name: 'k', rights, ...(queues && { queues }) }, filter),
    );
  expect([findAs('grace', { payloads: ['mail'] }), findAs('pay', {})].flat()).not.toContain(false);
  const hidden = [find('secret'), find('adad'), findAs('grace', {}), findAs('grace', { payloads: ['other'] })];
  expect([...hidden.flat(), findAs('pay', {}, ['other'])[0]]).not.toContain(true);
});
