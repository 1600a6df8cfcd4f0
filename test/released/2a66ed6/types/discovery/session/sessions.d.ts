import { type Coordination } from '../../client/index.ts';
export type ClientSource = Coordination | Sessions;
export interface SessionSubscriber {
    readonly path: string;
    begin(client: Coordination): void;
    over(cause: unknown): void;
}
export declare class Sessions {
    #private;
    private constructor();
    static open(open: () => Promise<Coordination>): Promise<Sessions>;
    get client(): Coordination;
    subscribe(subscriber: SessionSubscriber): () => void;
    welcome(subscriber: SessionSubscriber): () => void;
    close(): Promise<void>;
}
export declare function followSessions(source: ClientSource, subscriber: SessionSubscriber): () => void;
