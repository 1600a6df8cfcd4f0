import { copyArgument } from '@reeve/base';
import { check, type Handler } from '@reeve/sdk-core/handlers';
import { listNewParts, NEVER_STORED } from '@reeve/sdk-core/in-handler';
import { failed } from '../attempt/attempt-result.ts';
import { AttemptError } from './failed-attempt.ts';

/** Returns the result without the fields that its schema removes. */
export async function parseResult({ result: schema }: Handler, result: unknown): Promise<unknown> {
  if (schema === undefined) return result;
  // A schema may change its input in place.
  const output = await check(schema, copyArgument(result));
  if (!output.ok) throw new AttemptError(failed('result_invalid', `Invalid result: ${output.message}`, 'policy'));
  const [part] = listNewParts(output.value, result, 'result');
  if (part === undefined) return output.value;
  const message = `The result schema adds or changes ${part.path.slice(0, 200)}. ${NEVER_STORED} Convert the value in the handler.`;
  throw new AttemptError(failed('result_invalid', message, 'never'));
}
