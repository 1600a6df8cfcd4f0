import type { Workflow } from '@reeve/workflows';
import { ReeveError } from '../reeve-error.ts';

/** @throws ReeveError `invalid_argument` unless a retry can begin from the step */
export function requireStep({ steps }: Workflow, name: string): void {
  if (!Object.hasOwn(steps, name)) {
    const advice = `Available steps: ${Object.keys(steps).join(', ')}.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Unknown step ${JSON.stringify(name.slice(0, 200))}.`);
  }
  const undoes = steps[name]?.undoes;
  if (undoes !== undefined) {
    const advice = `Name the step that it undoes, "${undoes}". Any retry completes an undo that has failed.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Cannot retry from the undo step "${name}".`);
  }
}
