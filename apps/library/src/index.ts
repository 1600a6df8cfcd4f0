/** The main entry point, `reeve`. */
export * from '@reeve/sdk';
export * from './worker.ts';
