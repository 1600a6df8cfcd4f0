export * from './handler.ts';
export * from './schema.ts';
