import { DECLARED_FIELDS, type DeclaredOptions } from '@reeve/tasks';
import { buildSpec } from '../submit/task-request.ts';
import type { TaskOptions } from './submit-options.ts';

/**
 * Converts the result of `pickStartOptions` to the form in which a worker declares it to the primary.
 *
 * @throws ReeveError `invalid_task`
 */
export function toDeclaredOptions({ keepOrder, cost, ...options }: TaskOptions): DeclaredOptions {
  // A cost may belong to a key that each submit passes.
  const costKeys = Object.keys(cost ?? {}).map((name) => (name.includes(':') ? name : `${name}:any`));
  const spec = {
    ...buildSpec({ ...options, handler: 'handler' }, 0),
    ...(cost !== undefined && { cost: buildSpec({ handler: 'handler', keys: costKeys, cost }, 0).cost }),
  };
  const fields = DECLARED_FIELDS.filter((name) => spec[name] && (name !== 'queue' || options.queue !== undefined));
  return {
    ...Object.fromEntries(fields.map((name) => [name, spec[name]])),
    ...(spec.notBefore > 0 && { delayMs: spec.notBefore }),
    ...(keepOrder === false && { keepOrder }),
  };
}
