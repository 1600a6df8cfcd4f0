import { withoutPasswords } from '@reeve/base';
import { OutboxError } from '../outbox-error.ts';

export const SCHEMA_KINDS = ['postgres', 'mysql', 'drizzle', 'prisma'] as const;
export type SchemaKind = (typeof SCHEMA_KINDS)[number];

export const OWNER_SUFFIX = '_owner';

/** Leaves room for the suffixes within PostgreSQL's 63 characters. */
const TABLE_NAME = /^(?:[A-Za-z_]\w{0,62}\.)?[A-Za-z_]\w{0,49}$/;

/** @throws OutboxError `invalid_argument` */
export function parseTableName(name = 'reeve_outbox'): string {
  if (TABLE_NAME.test(name)) return name;
  const advice = 'Use at most 50 letters, digits and underscores, optionally after a schema: jobs.reeve_outbox.';
  const quoted = JSON.stringify(withoutPasswords(String(name)).slice(0, 200));
  throw new OutboxError({ code: 'invalid_argument', advice }, `Invalid table name ${quoted}`);
}

/** Returns the definition of an outbox table and its owner table. Drizzle's and Prisma's are for PostgreSQL. */
export function formatSchema(kind: SchemaKind, table?: string): string {
  const [name = '', schema] = parseTableName(table).split('.').reverse();
  return { postgres: toPostgres, mysql: toMysql, drizzle: toDrizzle, prisma: toPrisma }[kind](name, schema);
}

function toPostgres(name: string, schema: string | undefined): string {
  const quote = (one: string) => `${schema === undefined ? '' : `"${schema}".`}"${one}"`;
  return `CREATE TABLE ${quote(name)} (
  seq        bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  id         text NOT NULL UNIQUE,
  request    text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  state      text NOT NULL DEFAULT 'ready',
  error      text
);
CREATE INDEX "${name}_state" ON ${quote(name)} (state, seq);
CREATE TABLE ${quote(name + OWNER_SUFFIX)} (
  id        integer PRIMARY KEY,
  name      text NOT NULL,
  outbox_id text NOT NULL,
  table_id  text NOT NULL,
  term      text NOT NULL
);`;
}

function toMysql(name: string, schema: string | undefined): string {
  const quote = (one: string) => `${schema === undefined ? '' : `\`${schema}\`.`}\`${one}\``;
  const options = 'ENGINE = InnoDB DEFAULT CHARSET = utf8mb4 COLLATE = utf8mb4_bin';
  return `CREATE TABLE ${quote(name)} (
  seq        bigint NOT NULL AUTO_INCREMENT PRIMARY KEY,
  id         varchar(64) NOT NULL UNIQUE,
  request    longtext NOT NULL,
  created_at datetime(3) NOT NULL DEFAULT (UTC_TIMESTAMP(3)),
  state      varchar(300) NOT NULL DEFAULT 'ready',
  error      text,
  INDEX (state, seq)
) ${options};
CREATE TABLE ${quote(name + OWNER_SUFFIX)} (
  id        int PRIMARY KEY,
  name      varchar(255) NOT NULL,
  outbox_id varchar(64) NOT NULL,
  table_id  varchar(64) NOT NULL,
  term      varchar(64) NOT NULL
) ${options};`;
}

function toDrizzle(name: string, schema: string | undefined): string {
  const [define, constant] = [schema === undefined ? 'pgTable' : `pgSchema('${schema}').table`, toCamelCase(name)];
  return `import { sql } from 'drizzle-orm';
import { bigint, index, integer, ${schema === undefined ? 'pgTable' : 'pgSchema'}, text, timestamp } from 'drizzle-orm/pg-core';

export const ${constant} = ${define}(
  '${name}',
  {
    seq: bigint('seq', { mode: 'number' }).primaryKey().generatedAlwaysAsIdentity(),
    id: text('id').notNull().unique(),
    request: text('request').notNull(),
    createdAt: timestamp('created_at', { withTimezone: true }).notNull().default(sql\`clock_timestamp()\`),
    state: text('state').notNull().default('ready'),
    error: text('error'),
  },
  (table) => [index('${name}_state').on(table.state, table.seq)],
);

export const ${constant}Owner = ${define}('${name}${OWNER_SUFFIX}', {
  id: integer('id').primaryKey(),
  name: text('name').notNull(),
  outboxId: text('outbox_id').notNull(),
  tableId: text('table_id').notNull(),
  term: text('term').notNull(),
});`;
}

function toPrisma(name: string, schema: string | undefined): string {
  const model = toCamelCase(`_${name}`);
  const place = schema === undefined ? '' : `\n  @@schema("${schema}")`;
  return `model ${model} {
  seq       BigInt   @id @default(autoincrement())
  id        String   @unique
  request   String
  createdAt DateTime @default(dbgenerated("clock_timestamp()")) @map("created_at") @db.Timestamptz
  state     String   @default("ready")
  error     String?

  @@index([state, seq], map: "${name}_state")
  @@map("${name}")${place}
}

model ${model}Owner {
  id       Int    @id
  name     String
  outboxId String @map("outbox_id")
  tableId  String @map("table_id")
  term     String

  @@map("${name}${OWNER_SUFFIX}")${place}
}`;
}

function toCamelCase(name: string): string {
  return name.replace(/_+([A-Za-z])/g, (_, letter: string) => letter.toUpperCase());
}
