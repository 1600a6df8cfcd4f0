export * from './check.ts';
export * from './workflow-state.ts';
export * from './items.ts';
export * from './dependencies.ts';
export * from './outline.ts';
export * from './reference.ts';
export * from './step-task.ts';
export * from './workflow.ts';
