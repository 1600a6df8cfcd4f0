import { descend, type KeySchema, listKeys } from '../../apps/serve/src/config/problems.ts';
import { createJsonSchema } from '../../apps/serve/src/config/schema.ts';
import { codeList, page, pageHeader, table } from './markdown.ts';

const INTRODUCTION = `The configuration file of [\`reeve serve\`](../operations/serve.md) is YAML or JSON. Every key is optional. For completion in an editor, point it
at the JSON Schema in the package:

\`\`\`yaml
# yaml-language-server: $schema=node_modules/reeve/deploy/reeve.schema.json
dataDir: /var/lib/reeve
history:
  database: { env: DATABASE_URL }
  retain: 90d
\`\`\`

A *secret* is text, \`{ file: PATH }\` or \`{ env: NAME }\`, and is read at start-up. A relative *path* or *file* starts at the directory of
the configuration file. A *list* may be a single item.`;

/** The published JSON Schema of the configuration file. */
export function serveJsonSchema(): string {
  return `${JSON.stringify(createJsonSchema(), null, 2)}\n`;
}

/** Renders the keys of the configuration file from its schema. */
export function serveReference(): string {
  const keys = Object.entries(listKeys(createJsonSchema()));
  const listInner = (schema: KeySchema) => Object.entries({ ...listKeys(descend(schema, 0)), ...listKeys(schema) });
  const isSection = ([, schema]: readonly [string, KeySchema]) => !schema.title && listInner(schema).length > 0;
  return page(
    pageHeader('Server configuration file', 'apps/serve/src/config/schema.ts'),
    INTRODUCTION,
    formatKeys(keys.filter((entry) => !isSection(entry))),
    ...keys
      .filter(isSection)
      .flatMap(([name, schema]) => [`## ${name}`, schema.description ?? '', formatKeys(listInner(schema))]),
  );
}

function formatKeys(keys: readonly (readonly [string, KeySchema])[]): string {
  const rows = keys.map(([name, schema]) => [
    `\`${name}\``,
    schema.title ?? codeList(schema.enum ?? []),
    schema.description ?? '',
  ]);
  return table(['Key', 'Type', 'Meaning'], rows);
}
