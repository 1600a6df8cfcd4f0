export * from './check.ts';
export * from './course.ts';
export * from './items.ts';
export * from './order.ts';
export * from './outline.ts';
export * from './reference.ts';
export * from './step-task.ts';
export * from './workflow.ts';
