export { SASL_REALM as saslRealm, SASL_URI as saslUri, } from './digest-md5.ts';
export { ERRORS as errors, } from './error-codes.ts';
export { NOTHING as nothing, } from './jute.ts';
export { SPECIAL_XIDS as specialXids, } from './messages.ts';
export { CREATE_FLAGS as createFlags, OPEN_ACL as openAcl, PERMISSIONS as permissions, } from './records.ts';
export { NO_SESSION as noSession, } from './session-id.ts';
export { ADD_WATCH_MODES as addWatchModes, EVENT_TYPES as eventTypes, WATCHER_TYPES as watcherTypes, } from './watch-event.ts';
