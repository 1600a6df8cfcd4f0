import { messageOf } from '@reeve/base';
import type { ErrorObject, ValidateFunction } from 'ajv';
import { configError, type ValueIssue } from '../config-error.ts';
import { documentAt } from '../model/document.ts';
import { isObject, type JsonObject, type JsonValue } from '../model/json.ts';
import { isWithin } from '../model/key.ts';
import { decode } from '../model/records.ts';
import { keyAt } from './config-layout.ts';
import type { ConfigStore } from './config-store.ts';

/** A JSON Schema. Uses draft 2020-12 unless `$schema` selects draft 7. */
export type JsonSchema = JsonObject | boolean;

/** Schemas by the key or prefix that they validate. */
export type Schemas = ReadonlyMap<string, JsonSchema>;

/** Maximum number of issues in one error. */
const ISSUES_MAX = 5;

/** Validates a JSON Schema. @throws ConfigError `schema_invalid` */
export async function checkSchema(key: string, schema: unknown): Promise<JsonSchema> {
  if (typeof schema !== 'boolean' && !isObject(schema)) {
    throw configError({ code: 'schema_invalid', key, reason: 'expected an object or a boolean' });
  }
  await compile(key, schema);
  return schema;
}

/**
 * Validates the values against every schema that covers a changed key. A prefix's schema sees an object of all keys
 * under it.
 *
 * @throws ConfigError `value_invalid`
 */
export async function checkValues(
  schemas: Schemas,
  values: ReadonlyMap<string, JsonValue>,
  changed: readonly string[],
): Promise<void> {
  for (const [path, schema] of schemas) {
    const key = changed.find((one) => isWithin(one, path));
    if (key === undefined) continue;
    const found = documentAt(values, path);
    // A schema does not require its key or prefix to exist.
    if (found === undefined) continue;
    const validate = await compile(path, schema);
    if (validate(found)) continue;
    // An `if` error only repeats that the errors before it came from a conditional schema.
    const errors = (validate.errors ?? []).filter(({ keyword }) => keyword !== 'if');
    const issues = errors.slice(0, ISSUES_MAX).map(toValueIssue);
    throw configError({
      code: 'value_invalid',
      key: findOffendingKey(changed, path, issues) ?? key,
      schema: path,
      issues,
    });
  }
}

/** Finds the changed key that the first issue refers to. */
function findOffendingKey(changed: readonly string[], path: string, issues: readonly ValueIssue[]): string | undefined {
  const at = `${path}${issues[0]?.path ?? ''}`;
  return changed.find((key) => isWithin(at, key) || isWithin(key, at));
}

async function compile(key: string, schema: JsonSchema): Promise<ValidateFunction> {
  // Loaded lazily, because followers never need Ajv.
  const { compileSchema } = await import('./compile-schema.ts');
  try {
    return compileSchema(schema);
  } catch (error) {
    throw configError({ code: 'schema_invalid', key, reason: messageOf(error) });
  }
}

function toValueIssue({ instancePath, message = 'is invalid', params }: ErrorObject): ValueIssue {
  const extra: unknown = params.additionalProperty ?? params.allowedValues ?? params.allowedValue;
  return { path: instancePath, message: extra === undefined ? message : `${message} (${String(extra)})` };
}

/** The data of a schema's znode. */
export interface SchemaRecord {
  readonly schema: JsonSchema;
  readonly author: string;
}

/** Reads all published schemas, by key or prefix. */
export async function readSchemas(store: ConfigStore): Promise<Schemas> {
  const znodes = await store.readChildren([store.layout.schemas]);
  return new Map(znodes.map((znode) => [keyAt(znode.path), decode<SchemaRecord>(znode, ['schema']).schema]));
}
