export * from '../sdk/index.ts';
export * from './worker.ts';
