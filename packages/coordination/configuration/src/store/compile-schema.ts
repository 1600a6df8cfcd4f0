import { Ajv, type ValidateFunction } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { isObject, type JsonObject } from '../model/json.ts';

const OPTIONS = { allErrors: true, strict: false, validateFormats: false } as const;

/**
 * Compiles a JSON Schema of draft 7 or 2020-12. To load Ajv lazily, import this module dynamically and not Ajv itself:
 * once bundled, a dynamic import of a CommonJS package has only a default export.
 */
export function compileSchema(value: JsonObject | boolean): ValidateFunction {
  const isDraft7 = isObject(value) && typeof value.$schema === 'string' && value.$schema.includes('draft-07');
  return (isDraft7 ? new Ajv(OPTIONS) : new Ajv2020(OPTIONS)).compile(value);
}
