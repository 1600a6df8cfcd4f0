import type { Layout } from '../../tasks/index.ts';
import type { HistoryClient } from '../history/history-client.ts';
import type { ReconnectingClient } from './reconnecting-client.ts';
export interface ReeveSession {
    readonly connection: ReconnectingClient;
    readonly layout: Layout;
    readonly history: HistoryClient;
}
export declare function keepSession(reeve: object, session: ReeveSession): void;
export declare function getSession(reeve: object): ReeveSession;
