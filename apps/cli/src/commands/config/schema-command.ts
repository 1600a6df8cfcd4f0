import { notFound, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { readPayload } from '@reeve/command/input/json-input';
import type { JsonSchema } from '@reeve/configuration';
import type { CliCommand } from '../action.ts';
import { configOptions, withConfig } from './config-access.ts';

export function addConfigSchema(config: CliCommand): void {
  const schema = config
    .command('schema')
    .summary('Manage validation schemas')
    .description(
      'Manage the JSON Schemas that validate every change. The schema of a key validates its value; the schema ' +
        'of a key prefix validates an object of all keys under it.',
    );
  schema
    .command('set')
    .description('Set a schema. Existing values must conform to it.')
    .nameArgument('config_key', '<key>', 'Key or key prefix')
    .argument('<schema>', 'JSON Schema: inline, @FILE, or - for standard input')
    .examples(
      `reeve config schema set billing/limits/max '{"type": "integer", "minimum": 0}'`,
      'reeve config schema set billing @billing.schema.json',
    )
    .run(setSchema);
  schema
    .command('get')
    .description('Print a schema.')
    .nameArgument('config_key', '<key>', 'Key or key prefix')
    .examples('reeve config schema get billing')
    .run(getSchema);
  schema
    .command('list')
    .description('List the keys that have a schema, including built-in keys.')
    .examples('reeve config schema list')
    .run(listSchemas);
  schema
    .command('delete')
    .description('Delete a schema.')
    .nameArgument('config_key', '<key>', 'Key or key prefix')
    .examples('reeve config schema delete billing')
    .run(deleteSchema);
}

async function setSchema(context: Context, key: string, text: string): Promise<void> {
  const schema = (await readPayload(text, process.stdin)) as JsonSchema;
  await rejectBuiltIn(context, key);
  const { ConfigSchemas } = await import('@reeve/configuration');
  const { signal, output } = context;
  await withConfig(context, undefined, (client, options) =>
    new ConfigSchemas(client, options).set(key, schema, { signal }),
  );
  await output.show({ key }, () => `Set the schema of ${key}`);
}

/** Built-in schemas are not stored as znodes, so they cannot be changed or deleted. */
async function rejectBuiltIn(context: Context, key: string): Promise<void> {
  const { schemas } = await configOptions(context);
  if (schemas?.[key] === undefined) return;
  throw usageError(
    `The schema of ${key} is built in and cannot be changed`,
    'Set schemas on the keys under it instead.',
  );
}

async function allSchemas(context: Context): Promise<Readonly<Record<string, JsonSchema>>> {
  const { ConfigSchemas } = await import('@reeve/configuration');
  const { signal } = context;
  const published = await withConfig(context, undefined, (client, options) =>
    new ConfigSchemas(client, options).list({ signal }),
  );
  return { ...(await configOptions(context)).schemas, ...published };
}

async function getSchema(context: Context, key: string): Promise<void> {
  const schema = (await allSchemas(context))[key];
  if (schema === undefined) throw notFound(`${key} has no schema`);
  await context.output.show(schema, () => JSON.stringify(schema, null, 2));
}

async function listSchemas(context: Context): Promise<void> {
  const keys = Object.keys(await allSchemas(context)).toSorted();
  if (context.output.format === 'json') await context.output.json(keys);
  else for (const key of keys) await context.output.line(key);
}

async function deleteSchema(context: Context, key: string): Promise<void> {
  await rejectBuiltIn(context, key);
  const { ConfigSchemas } = await import('@reeve/configuration');
  const { signal, output } = context;
  await withConfig(context, undefined, (client, options) => new ConfigSchemas(client, options).remove(key, { signal }));
  await output.show({ key }, () => `Deleted the schema of ${key}`);
}
