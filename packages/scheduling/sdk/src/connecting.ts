/** How programs find Reeve, and what they are told when they do not: the same for whoever connects otherwise. */
export { resolveNamespace, resolveTarget } from './connection/connection-target.ts';
export { translateError } from './connection/translate-error.ts';
export { ReeveError } from './reeve-error.ts';
