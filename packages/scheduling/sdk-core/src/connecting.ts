/** Connection defaults and error translation, for code that connects without `connect()`. */
export { resolveSecurity, UNSECURED } from './connection/connection-security.ts';
export { isConnectedTo, resolveNamespace, resolveTarget } from './connection/connection-target.ts';
export { translateError } from './connection/translate-error.ts';
export { findNextShutdown, isNextServer, type NextShutdown } from './nextjs/next-server.ts';
export { ReeveError } from './reeve-error.ts';
