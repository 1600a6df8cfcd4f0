import { openApi } from '@reeve/console/openapi';

interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[];
  readonly requestBody?: Content;
  readonly responses: Readonly<Record<string, Content>>;
}

interface Content {
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

const { paths, components } = openApi() as {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
};

/** Lists each HTTP operation with its parameters (`?name`), request fields (`name=`) and response fields. */
export function consoleRoutes(): ReadonlyMap<string, readonly string[]> {
  const calls = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(
      ([method, operation]) => [`${method.toUpperCase()} ${path}`, namesIn(operation)] as const,
    ),
  );
  return new Map(calls);
}

function namesIn({ parameters = [], requestBody, responses }: Operation): readonly string[] {
  const { default: _, ...good } = responses;
  const names = [
    ...parameters.map(({ name }) => `?${name}`),
    ...(requestBody === undefined ? [] : fieldsIn(requestBody).map((name) => `${name}=`)),
    ...Object.values(good).flatMap(fieldsIn),
  ];
  return [...new Set(names)].sort();
}

function fieldsIn({ content = {} }: Content): readonly string[] {
  return Object.values(content).flatMap(({ schema }) => namesOf(schema, ''));
}

/** `visited` holds the references being expanded, which stops recursive schemas. */
function namesOf(schema: Schema, prefix: string, visited: readonly string[] = []): readonly string[] {
  const { $ref, properties = {}, items, anyOf = [] } = schema;
  if ($ref !== undefined) {
    const target = components.schemas[$ref.split('/').at(-1) ?? ''] ?? {};
    return visited.includes($ref) ? [] : namesOf(target, prefix, [...visited, $ref]);
  }
  const own = Object.entries(properties).flatMap(([name, property]) => [
    `${prefix}${name}`,
    ...namesOf(property, `${prefix}${name}.`, visited),
  ]);
  return [
    ...own,
    ...[items ?? {}, ...anyOf]
      .filter((one) => Object.keys(one).length > 0)
      .flatMap((one) => namesOf(one, prefix, visited)),
  ];
}
