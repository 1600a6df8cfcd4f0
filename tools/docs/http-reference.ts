import { openApi } from '../../apps/console/src/api/openapi.ts';
import { anchorFor } from '../map-paths.ts';
import { codeList, page, pageHeader, prose, table } from './markdown.ts';
import { createSharedTables } from './shared-rows.ts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly required?: boolean;
  readonly description?: string;
  readonly schema: Schema;
}

interface Body {
  readonly description?: string;
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

interface Operation {
  readonly summary: string;
  readonly description?: string;
  readonly 'x-right'?: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

type Resolve = (schema: Schema) => Schema;

const INTRODUCTION = `Paths are relative to \`/api/v1\`, and every request needs an [API key](../operations/access-control.md#api-keys),
or under \`/browser\` a [task token](http-client.md#createtoken).
Timestamps are milliseconds since the epoch, and durations end in \`Ms\`. \`GET /openapi.json\` returns the full schemas as OpenAPI 3.1.
See also the [guide](../guides/integrations/http-api.md), [task options](sdk.md#task-options), [filters](rules/bulk-changes.md#filters) and
[error codes](errors.md#http-errors).`;

/** Renders the HTTP reference from the OpenAPI document that the console serves. */
export function httpReference(): string {
  const { paths, components } = openApi() as OpenApiDocument;
  const resolve: Resolve = ({ $ref, ...rest }) => ({ ...components.schemas[$ref?.split('/').at(-1) ?? ''], ...rest });
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      title: `${method.toUpperCase()} ${path.replace('/api/v1', '')}`,
      operation,
    })),
  );
  const index = routes.map(({ title, operation }) => [
    `[\`${title}\`](#${anchorFor(title)})`,
    operation['x-right'] ?? '',
    prose(operation.summary),
  ]);
  const sectionTable = createSharedTables(['Parameter', 'In', 'Type', 'Description']);
  return page(
    pageHeader('HTTP API reference', 'the routes in apps/console'),
    INTRODUCTION,
    table(['Route', 'Right', 'Description'], index),
    ...routes.flatMap(({ title, operation }) => [
      `## ${title}`,
      `${prose(operation.summary)}.`,
      prose(operation.description ?? ''),
      sectionTable(title, inputRows(operation, resolve)),
      describeResponse(operation, resolve),
    ]),
  );
}

function inputRows({ parameters = [], requestBody }: Operation, resolve: Resolve): string[][] {
  const inputs = [...parameters.filter((one) => one.in !== 'path'), ...bodyFields(requestBody, resolve)];
  return inputs.map((input) => [
    `\`${input.name}\`${input.required ? ' (required)' : ''}`,
    input.in,
    typeName(input.schema, resolve),
    prose(input.description ?? resolve(input.schema).description ?? ''),
  ]);
}

function describeResponse({ responses }: Operation, resolve: Resolve): string {
  const successes = Object.entries(responses).filter(([status]) => status.startsWith('2'));
  const [, response] = successes[0] ?? [];
  const fields = bodyFields(response, resolve).map(({ name }) => name);
  const content = codeList(fields.length > 0 ? fields : Object.keys(response?.content ?? {}));
  return `Response ${successes.map(([status]) => status).join(' or ')}: ${content}`;
}

/** The top-level fields of a body. A field of a union is required only if every variant requires it. */
function bodyFields(body: Body | undefined, resolve: Resolve): Parameter[] {
  const [content] = Object.values(body?.content ?? {});
  const all = variants(content?.schema ?? {}, resolve);
  const fields = new Map(all.flatMap(({ properties = {} }) => Object.entries(properties)));
  return [...fields].map(([name, schema]) => ({
    name,
    in: 'body',
    required: all.every(({ required = [] }) => required.includes(name)),
    schema,
  }));
}

function variants(schema: Schema, resolve: Resolve): Schema[] {
  const resolved = resolve(schema);
  return (resolved.anyOf ?? resolved.oneOf)?.flatMap((variant) => variants(variant, resolve)) ?? [resolved];
}

function typeName(schema: Schema, resolve: Resolve): string {
  const names = variants(schema, resolve).map((variant) => {
    const literals = variant.enum ?? (variant.const === undefined ? undefined : [variant.const]);
    if (literals !== undefined) return codeList(literals.map(String));
    if (variant.items !== undefined) return `array of ${typeName(variant.items, resolve)}`;
    return [variant.type ?? 'any'].flat().join(' or ');
  });
  const [first, second, ...rest] = new Set(names);
  if (second === `array of ${first}` && rest.length === 0) return `${first} (one or more)`;
  return [...new Set(names)].join(' or ');
}
