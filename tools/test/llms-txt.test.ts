import { expect, test } from '@jest/globals';
import { llmsTxt } from '../docs/llms-txt.ts';
import { listPages, read } from '../source-files.ts';

const README = '# Reeve\n\nA task\nqueue.\n\n```ts\nconst a = 1;\n\nrun(a);\n```\n\n## Features\n\nMany.\n';

test('llmsTxt() opens with the summary and the example of the README', () => {
  const text = llmsTxt(README, '# Manual\n\nRead [this](start.md).\n');
  expect(text).toMatch(
    /^# Reeve\n\n> A task queue\.\n\n```ts\nconst a = 1;\n\nrun\(a\);\n```\n\nRead \[this\]\(docs\/start\.md\)\./,
  );
  expect(text).not.toContain('Many.');
});

test('llmsTxt() lists the links of tables and paragraphs, relative to the root', () => {
  const index = `# Manual

## Guides

| Page | Topics |
|---|---|
| [Queues](guides/queues.md#priorities) | Routing, \`pause\` |
| Settings | [A](a.md), [B](https://example.com/b) |

## Internals

[Architecture](../ARCHITECTURE.md) · [Tour](internals/tour.md)
`;
  expect(
    llmsTxt(README, index)
      .split(/^(?=## )/m)
      .slice(1),
  ).toEqual([
    `## Guides

- [Queues](docs/guides/queues.md#priorities): Routing, \`pause\`
- [A](docs/a.md): Settings
- [B](https://example.com/b): Settings
`,
  ]);
});

test('docs/README.md lists every page of the manual, so that llms.txt does too', () => {
  const text = llmsTxt(README, read('docs/README.md') ?? '');
  // The coordination pages have an index of their own, and the package lacks the internals.
  const pages = listPages().filter((path) => /^docs\/(?!README|coordination\/|internals\/)/.test(path));
  expect(pages.filter((path) => !text.includes(`](${path}`))).toEqual([]);
});
