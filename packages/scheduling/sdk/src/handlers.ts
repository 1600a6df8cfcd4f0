/** What a module of handlers needs, and what runs them: without the session of a submitter, so a runner starts fast. */
export * from './handlers/handler.ts';
export * from './handlers/schema.ts';
