import type { IncomingHttpHeaders } from 'node:http';
import { openApi } from '@reeve/console/openapi';
import { Ajv2020 } from 'ajv/dist/2020.js';

interface Operation {
  readonly operationId: string;
  readonly responses: Readonly<Record<string, { readonly content?: Readonly<Record<string, unknown>> }>>;
}

interface Request {
  readonly method: string;
  readonly path: string;
}

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export const apiDocument = openApi() as {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
};

/** The operations for which `findViolations` has seen a successful response. */
export const checkedOperations = new Set<string>();

const ajv = new Ajv2020({ strict: false, validateFormats: false, validateSchema: false }).addSchema(apiDocument, 'api');

/** Lists the ways in which a response differs from the OpenAPI document. */
export function findViolations({ method, path }: Request, { status, headers, body }: Response): readonly string[] {
  const template = findTemplate(path);
  const operation = apiDocument.paths[template]?.[method.toLowerCase()];
  if (operation === undefined) return [];
  const subject = `${method} ${template} ${status}`;
  if (status === 401 && headers['www-authenticate'] === undefined) return [`${subject}: no WWW-Authenticate`];
  const response = status >= 400 ? 'default' : String(status);
  if (operation.responses[response] === undefined) return [`${subject}: undeclared status`];
  if (status < 400) checkedOperations.add(operation.operationId);
  if (status === 204) return [];
  const [type = ''] = headers['content-type']?.split(';') ?? [];
  if (operation.responses[response].content?.[type] === undefined) return [`${subject}: undeclared type ${type}`];
  if (!type.endsWith('json')) return [];
  const steps = ['paths', template, method.toLowerCase(), 'responses', response, 'content', type, 'schema'];
  const validate = ajv.getSchema(
    `api#/${steps.map((step) => encodeURIComponent(step.replaceAll('/', '~1'))).join('/')}`,
  );
  const texts = type.endsWith('ndjson') ? body.split('\n').filter((line) => line !== '') : [body];
  return texts.flatMap((text) =>
    validate?.(JSON.parse(text)) === true ? [] : [`${subject}: ${JSON.stringify(validate?.errors)}`],
  );
}

/** A literal path takes precedence over a template that also matches, as in the server's router. */
function findTemplate(url: string): string {
  const [path = ''] = url.split('?');
  const matches = (template: string) => new RegExp(`^${template.replaceAll(/\{\w+\}/g, '[^/]+')}$`).test(path);
  return path in apiDocument.paths ? path : (Object.keys(apiDocument.paths).find(matches) ?? '');
}
