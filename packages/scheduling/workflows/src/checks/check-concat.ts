import { listOperands } from '../condition.ts';
import { isReference } from '../reference.ts';
import { isConcat, listDynamicFields, splitPayload } from '../task-template.ts';
import { hasBranching, invalidWorkflow, type Workflow } from '../workflow.ts';

/** Rejects a misplaced `$concat` in version 3. In versions 1 and 2 it is data. @throws WorkflowError */
export function checkConcats(workflow: Workflow): void {
  const [message] = hasBranching(workflow) ? listMisplacedConcats(workflow) : [];
  if (message !== undefined) throw invalidWorkflow(message);
}

/** Describes each `$concat` of references that stands outside a string field, and so would stay an object. */
export function listMisplacedConcats({ steps, result }: Workflow): readonly string[] {
  const places = Object.entries(steps).flatMap(([name, { task = {}, when, each }]): [string, unknown][] => [
    [`Step ${name} has "$concat" in its payload`, splitPayload(task).payload],
    [`Step ${name} has "$concat" in "when"`, listOperands(when)],
    [`Step ${name} has "$concat" in "each"`, each],
    [
      `Step ${name} has "$concat" in a default`,
      listDynamicFields(task).map((one) => (isConcat(one) ? one.$concat : one)),
    ],
  ]);
  places.push(['The result has "$concat"', result]);
  return places
    .filter(([, value]) => hasConcat(value))
    .map(
      ([place]) =>
        `${place}, where it joins nothing. It works only as a whole string field, such as an entry of argv, env, keys or tags. Pass the parts as separate values, and join them in a handler.`,
    );
}

/** Without a reference it is plain data, such as a stage of a database query. */
function hasConcat(value: unknown): boolean {
  if (isConcat(value) && value.$concat.some(isReference)) return true;
  return typeof value === 'object' && value !== null && Object.values(value).some(hasConcat);
}
