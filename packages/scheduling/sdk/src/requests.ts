/** Request validation without the rest of the SDK, which keeps CLI start-up fast. */

export { buildCommonSpec } from './events/emitter.ts';
export { toDeclaredOptions } from './options/declared-options.ts';
export { resolveOptions } from './options/resolve-options.ts';
export { checkSchedules } from './schedules/schedule-apply.ts';
export { checkStoredTask } from './submit/check-task.ts';
export { isSameTask } from './submit/submitter.ts';
export { taskIdOf } from './submit/task-id.ts';
export { buildSpec } from './submit/task-request.ts';
export { LargeValues } from './values/large-values.ts';
export type { AnyDefinition } from './workflows/workflow-definition.ts';
export {
  checkedCorrection,
  checkedWorkflow,
  listStepRequests,
  type StepRequest,
} from './workflows/workflow-request.ts';
export { withWorkflowVersion } from './workflows/workflow-version.ts';
