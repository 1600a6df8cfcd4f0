/** The parts of JSON Schema needed to build examples. */
interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly examples?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

/** An OpenAPI operation. */
export interface Operation {
  readonly summary: string;
  readonly description?: string;
  readonly 'x-right'?: string;
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
}

/** The OpenAPI document. */
export interface ApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** Builds a minimal example value for a schema. */
function buildExample(schema: Schema, api: ApiDocument): unknown {
  if (schema.$ref !== undefined)
    return buildExample(api.components.schemas[schema.$ref.split('/').at(-1) ?? ''] ?? {}, api);
  const { type, examples, anyOf, items, properties = {}, required = [] } = schema;
  if (examples?.[0] !== undefined) return examples[0];
  if (schema.const !== undefined) return schema.const;
  if (schema.enum?.[0] !== undefined) return schema.enum[0];
  if (anyOf?.[0] !== undefined) return buildExample(anyOf[0], api);
  if (type === 'array') return items === undefined ? [] : [buildExample(items, api)];
  if (type === 'integer' || type === 'number') return 1;
  if (type === 'boolean') return true;
  if (type !== 'object') return 'NAME';
  return Object.fromEntries(required.map((name) => [name, buildExample(properties[name] ?? {}, api)]));
}

/** Builds a curl command for an operation, with path parameters in capitals. */
export function buildCurlCommand(origin: string, [path, method]: readonly [string, string], api: ApiDocument): string {
  const requestBody = api.paths[path]?.[method]?.requestBody;
  const verb =
    method === 'get' || (method === 'post' && requestBody !== undefined) ? '' : ` -X ${method.toUpperCase()}`;
  const schema = requestBody?.content['application/json']?.schema;
  const body =
    schema === undefined ? '' : ` --json '${JSON.stringify(buildExample(schema, api)).replaceAll("'", "'\\''")}'`;
  const url = `${origin}${path.replaceAll(/\{(\w+)\}/g, (_, name: string) => name.toUpperCase())}`;
  return `curl -H "Authorization: Bearer $KEY"${verb} ${url}${body}`;
}
