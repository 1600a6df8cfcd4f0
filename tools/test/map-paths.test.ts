import { expect, test } from '@jest/globals';
import { anchorsIn, deadLinks, deadPaths } from '../map-paths.ts';

test('deadPaths() reports a path in backticks that does not exist', () => {
  const known = new Set(['packages/a', 'STYLE.md']);
  const text = 'See `packages/a`, `STYLE.md`.\nAnd `packages/b/src/c.ts`, `docs/d.md`, `GONE.md`.';
  expect(deadPaths(text, (path) => known.has(path))).toEqual([
    { path: 'packages/b/src/c.ts', line: 2 },
    { path: 'docs/d.md', line: 2 },
    { path: 'GONE.md', line: 2 },
  ]);
});

test('deadPaths() ignores code, znodes and fenced blocks', () => {
  const text = 'Call `plan(tasks)` on `/reeve/tasks` with `@reeve/wire`.\n```\n`packages/gone`\n```\n';
  expect(deadPaths(text, () => false)).toEqual([]);
});

test('deadLinks() reports missing files and anchors', () => {
  const known = new Set(['sdk.md#handlers', '../packages/a.ts']);
  const text = 'See [the SDK](sdk.md#handlers), [a](../packages/a.ts)\nand [b](../packages/b.ts), [above](#gone).';
  expect(deadLinks(text, (link) => known.has(link))).toEqual([
    { path: '../packages/b.ts', line: 2 },
    { path: '#gone', line: 2 },
  ]);
});

test('deadLinks() ignores web links and fenced blocks', () => {
  const text = 'See [kazoo](https://kazoo.readthedocs.io).\n```\n[gone](gone.md)\n```\n';
  expect(deadLinks(text, () => false)).toEqual([]);
});

test('anchorsIn() derives anchors as GitHub does, and ignores comments in fenced blocks', () => {
  const text = '# Failed tasks (dead letters)\n```sh\n# a comment\n```\n## GET /tasks/{id}\n## At-most-once `tasks`\n';
  expect([...anchorsIn(text)]).toEqual(['failed-tasks-dead-letters', 'get-tasksid', 'at-most-once-tasks']);
});
