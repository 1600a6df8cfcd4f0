/** How programs find Reeve, and what they are told when they do not: the same for whoever connects otherwise. */
export { namespaceOf, placeOf } from './connection/connection-target.ts';
export { translate } from './connection/translate-error.ts';
export { ReeveError } from './reeve-error.ts';
