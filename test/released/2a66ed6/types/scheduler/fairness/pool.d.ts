import type { WorkerClass } from '../placement/worker-class.ts';
import { type Standing } from './standing.ts';
export declare class Tenant {
    readonly queue: string;
    readonly key: string | undefined;
    account: Account;
    members: number;
    assigned: number;
    waiting: number;
    constructor(queue: string, key: string | undefined, account: Account);
    addWaiting(count: number): void;
    moveTo(account: Account): void;
}
export interface StandingFollower {
    readonly tenant: Tenant;
    standingChanged(): void;
}
export declare class Account {
    readonly pool: Pool;
    readonly weight: number;
    members: number;
    assigned: number;
    waiting: number;
    standing: Standing;
    followers: Set<StandingFollower> | undefined;
    constructor(pool: Pool, weight: number);
    follow(follower: StandingFollower): void;
}
export declare class Pool {
    #private;
    readonly accounts: Map<string | undefined, Account>;
    classes: WorkerClass[];
    resize(): void;
    addWaiting(account: Account, count: number): void;
    addAssigned(account: Account, count: number): void;
    serve(account: Account): void;
    charge(account: Account, ms: number): void;
}
export declare function namePools(classes: Iterable<WorkerClass>): ReadonlyMap<string, string>;
