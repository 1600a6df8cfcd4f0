import type { TransactionPart } from '../../client/index.ts';
import type { JsonValue } from '../model/json.ts';
import { type Authorship, type Entry, type Head, type RolloutRecord } from '../model/records.ts';
import type { ConfigStore } from './config-store.ts';
import { type Schemas } from './schemas.ts';
export interface DraftOptions {
    readonly store: ConfigStore;
    readonly historyMax: number;
    readonly schemas: Schemas;
}
export interface PublishFacts extends Authorship {
    readonly revision: number;
    readonly rollbackTo?: number;
}
export declare class ChangeDraft {
    #private;
    readonly entries: readonly Entry[];
    private constructor();
    static open(options: DraftOptions, entries: readonly Entry[]): Promise<ChangeDraft>;
    get rollouts(): readonly RolloutRecord[];
    expect(versions: Readonly<Record<string, number>>): Promise<void>;
    check(own?: string): Promise<void>;
    publish(facts: PublishFacts, rollouts?: readonly RolloutRecord[]): Promise<readonly TransactionPart[]>;
    updateHeads({ revision, author, comment }: PublishFacts, contents: Pick<Head, "entries" | "rollouts">): readonly TransactionPart[];
}
interface Scopes {
    readonly heads: ReadonlyMap<string, Head | undefined>;
    readonly keys: ReadonlySet<string>;
}
export declare function readScopes(store: ConfigStore, scopes: readonly string[]): Promise<Scopes>;
export declare function readValues(store: ConfigStore, keys: readonly string[]): Promise<Map<string, JsonValue>>;
export {};
