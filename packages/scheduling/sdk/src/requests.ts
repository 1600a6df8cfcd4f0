/** Request validation without the rest of the SDK, which keeps CLI start-up fast. */

export { checkSchedules } from '@reeve/operations/schedules/schedule-apply';
export { buildCommonSpec } from '@reeve/sdk-core/events/emitter';
export { toDeclaredOptions } from '@reeve/sdk-core/options/declared-options';
export { resolveOptions } from '@reeve/sdk-core/options/resolve-options';
export { checkStoredTask } from '@reeve/sdk-core/submit/check-task';
export { isSameTask } from '@reeve/sdk-core/submit/same-task';
export { taskIdOf } from '@reeve/sdk-core/submit/task-id';
export { buildSpec } from '@reeve/sdk-core/submit/task-request';
export { LargeValues } from '@reeve/sdk-core/values/large-values';
export type { AnyDefinition } from '@reeve/sdk-core/workflows/workflow-definition';
export {
  checkedCorrection,
  checkedWorkflow,
  listStepRequests,
  type StepRequest,
} from '@reeve/sdk-core/workflows/workflow-request';
export { withWorkflowVersion } from '@reeve/sdk-core/workflows/workflow-version';
