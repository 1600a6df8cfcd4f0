import * as z from 'zod';
import { BROWSER_ROUTES } from '../browsers/browser-routes.ts';
import { listHeaders } from './idempotency/replay-change.ts';
import type { ApiRoute, RouteDescription } from './route.ts';
import { ROUTES } from './routes/index.ts';
import { problemDetails, session, signInMethods } from './schemas/responses.ts';

const JSON_TYPE = 'application/json';
const LINES_TYPE = 'application/x-ndjson';

const PATH_PARAMETERS: Readonly<Record<string, string>> = {
  '/tasks': 'Task id.',
  '/signals': 'Signal name.',
  '/workflows': 'Task id of the workflow run.',
  '/workers': 'Worker id from the registration.',
  '/schedules': 'Schedule name.',
  '/queues': 'Queue name.',
  '/handlers': 'Handler name.',
  '/fleets': 'Fleet name.',
  '/hosts': 'Host name.',
  '/keys': 'Concurrency key such as customer:42, or family such as customer.',
  '/rates/{kind}': 'One of queue, handler and key.',
  '/rates': 'Queue name, handler name, key such as api:acme, or key family such as api.',
  '/breakers/{kind}': 'One of handler and key.',
  '/breakers': 'Handler name, key such as api:acme, or key family such as api.',
  '/people': 'Address, user name or identity, such as ada@example.com or sasl:ada.',
  '/tokens': 'Name of the API key.',
};

interface JsonSchema {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema;
  readonly $defs?: Readonly<Record<string, JsonSchema & { readonly id?: string }>>;
}

/** Converts Zod schemas to JSON Schema, and collects those with an `id` as named components. */
class Components {
  readonly schemas: Record<string, JsonSchema> = {};

  convert(schema: z.ZodType, io: 'input' | 'output'): JsonSchema {
    // The wrapper makes a named schema a reference even at the top level.
    const converted = z.toJSONSchema(z.object({ schema }), {
      io,
      unrepresentable: 'any',
      // Without a format, many client generators choose 32 bits, which a timestamp overflows.
      override: ({ jsonSchema }) => {
        if (jsonSchema.type === 'integer') jsonSchema.format = 'int64';
      },
    });
    const text = JSON.stringify(converted).replaceAll('"#/$defs/', '"#/components/schemas/');
    const { properties, $defs = {} } = JSON.parse(text) as JsonSchema;
    for (const [name, { id: _, ...definition }] of Object.entries($defs)) this.schemas[name] = definition;
    return properties?.schema ?? {};
  }
}

/** Generates the OpenAPI 3.1 document from the route table. */
export function openApi(): object {
  const components = new Components();
  const paths: Record<string, Record<string, object>> = {};
  for (const route of [...ROUTES, ...BROWSER_ROUTES]) {
    const path = `/api/v1${route.path}`;
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: buildOperation(route, components) };
  }
  const allPaths = { ...paths, ...buildUnlistedPaths(components) };
  return {
    openapi: '3.1.0',
    info: {
      title: 'Reeve',
      version: '1',
      description:
        'Timestamps are milliseconds since the epoch. Durations are milliseconds, in fields that end in "Ms".',
    },
    security: [{ key: [] }],
    components: {
      securitySchemes: {
        key: { type: 'http', scheme: 'bearer', description: 'An API key from "reeve token create".' },
        taskToken: { type: 'http', scheme: 'bearer', description: 'A token from POST /tasks/{id}/tokens.' },
      },
      schemas: components.schemas,
    },
    paths: allPaths,
  };
}

function buildOperation(
  route: RouteDescription & Partial<Pick<ApiRoute, 'may' | 'lines'>>,
  components: Components,
): object {
  const { operationId, summary, description, path, body, may, lines } = route;
  const content = body && {
    [JSON_TYPE]: { schema: components.convert(body, 'input') },
    ...(lines && { [LINES_TYPE]: { schema: { type: 'string', description: 'One such JSON object per line.' } } }),
  };
  return {
    operationId,
    summary,
    ...(description !== undefined && { description }),
    tags: [path.split('/')[1]],
    ...(may === undefined ? { security: [{ taskToken: [] }] } : { 'x-right': may }),
    parameters: buildParameters({ ...route, headers: listHeaders(route) }, components),
    ...(body && { requestBody: { required: !body.safeParse({}).success, content } }),
    responses: buildResponses(route, components),
  };
}

function buildParameters({ path, query, headers = {} }: RouteDescription, components: Components): readonly object[] {
  const inPath = [...path.matchAll(/(?<=(\/\w+)(?:\/\{\w+\})*)\/\{(\w+)\}/g)].map(([, resource = '', name]) => ({
    name,
    in: 'path',
    required: true,
    description: PATH_PARAMETERS[`${resource}/{${name}}`] ?? PATH_PARAMETERS[resource],
    schema: { type: 'string' },
  }));
  const { properties = {}, required = [] } = components.convert(query, 'input');
  const inQuery = Object.entries(properties).map(([name, { description, ...schema }]) => ({
    // Each tag is its own parameter: tag.customer=42.
    name: name === 'tag' ? 'tag.NAME' : name,
    in: 'query',
    required: required.includes(name),
    description,
    schema: name === 'tag' ? schema.additionalProperties : schema,
  }));
  const inHeader = Object.entries(headers).map(([name, description]) => ({
    name,
    in: 'header',
    description,
    schema: { type: 'string' },
  }));
  return [...inPath, ...inQuery, ...inHeader];
}

function buildResponses(route: RouteDescription, components: Components): object {
  const { response, lineResponse, status = 200, statusIfFound, contentType = JSON_TYPE } = route;
  const content = { [contentType]: { schema: components.convert(response, 'output') } };
  // A stream starts before its outcome is known, so its status is always 200.
  const lines = lineResponse && { [LINES_TYPE]: { schema: components.convert(lineResponse, 'output') } };
  return {
    ...(lines && { 200: { description: 'One JSON value per line', content: lines } }),
    [status]:
      status === 200
        ? { description: 'Success', content: { ...content, ...lines } }
        : { description: 'Created', content },
    ...(statusIfFound !== undefined && { [statusIfFound]: { description: 'Already exists', content } }),
    default: buildErrorResponse(components),
  };
}

function buildErrorResponse(components: Components): object {
  return {
    description: 'Error',
    content: { 'application/problem+json': { schema: components.convert(problemDetails, 'output') } },
  };
}

/** Describes the operations that the server implements outside the route table. */
function buildUnlistedPaths(components: Components): object {
  const failure = buildErrorResponse(components);
  const responses = (type: string, schema: z.ZodType) => ({
    200: { description: 'Success', content: { [type]: { schema: components.convert(schema, 'output') } } },
    default: failure,
  });
  const events = {
    operationId: 'streamEvents',
    summary: 'Stream changes as server-sent events',
    tags: ['events'],
    'x-right': 'read',
    parameters: [
      {
        name: 'about',
        in: 'query',
        description: 'Comma-separated topics: overview, workers.',
        schema: { type: 'string', default: 'overview', examples: ['overview,workers'] },
      },
      {
        name: 'task',
        in: 'query',
        description: 'Ids of tasks whose changes are streamed.',
        schema: { type: 'array', items: { type: 'string' }, maxItems: 100 },
      },
    ],
    responses: responses('text/event-stream', z.string()),
  };
  const signIn = z.object({
    key: z.string().optional().describe('An API key, or the key of a sign-in link. The user of a proxy needs none.'),
  });
  return {
    '/api/v1/events': { get: events },
    '/api/v1/session/methods': {
      get: {
        operationId: 'getSignInMethods',
        summary: 'List the ways in which a browser can sign in',
        tags: ['session'],
        security: [],
        responses: responses(JSON_TYPE, signInMethods),
      },
    },
    '/api/v1/session': {
      get: {
        operationId: 'getSession',
        summary: 'Get the name and rights of the caller',
        tags: ['session'],
        responses: responses(JSON_TYPE, session),
      },
      post: {
        operationId: 'createSession',
        summary: 'Sign a browser in by exchanging a key for a session cookie',
        tags: ['session'],
        security: [],
        requestBody: { required: true, content: { [JSON_TYPE]: { schema: components.convert(signIn, 'input') } } },
        responses: responses(JSON_TYPE, session),
      },
      delete: {
        operationId: 'deleteSession',
        summary: 'Sign a browser out, and end all sessions of its user or API key',
        tags: ['session'],
        responses: { 204: { description: 'Signed out' }, default: failure },
      },
    },
  };
}
