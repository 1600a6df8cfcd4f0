/** The model of the audit log. See docs/internals/adr/0086-an-audit-log-in-categories.md. */
export * from './actions.ts';
export * from './entry.ts';
export * from './pages.ts';
export * from './query.ts';
export * from './routes.ts';
export * from './tally.ts';
