import type { Coordination } from '../client/index.ts';
import { type Layout, type SignalAuditEntry, type SignalAuditInbox } from '../tasks/index.ts';
import type { PrimaryStore } from './primary-store.ts';
export interface InboxItem {
    readonly inbox: SignalAuditInbox;
    readonly path: string;
}
export declare class SignalAuditStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    read(): Promise<readonly SignalAuditEntry[]>;
    listInboxes(): Promise<readonly (readonly InboxItem[])[]>;
    moveToLog(items: readonly InboxItem[], primary: PrimaryStore): Promise<readonly SignalAuditEntry[] | undefined>;
}
