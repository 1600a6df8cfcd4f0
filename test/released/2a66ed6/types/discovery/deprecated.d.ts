export { SERVICE_TYPES as serviceTypes, } from './instance/service-instance.ts';
export type { SessionSubscriber as Guest, } from './session/sessions.ts';
export { followSessions as visit, } from './session/sessions.ts';
export type { ViewStateEvent as ViewTurn, } from './view/children-watcher.ts';
