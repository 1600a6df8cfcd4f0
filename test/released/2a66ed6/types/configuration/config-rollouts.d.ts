import type { Coordination } from '../client/index.ts';
import type { WaitOptions } from '../recipes/index.ts';
import { type Changes } from './changes.ts';
import { type ChangeOptions, type ConfigOptions } from './config-options.ts';
import type { PublishOptions } from './config-publisher.ts';
import { type FollowerRecord, type RolloutRecord } from './model/records.ts';
import { type Stage } from './model/stage.ts';
export interface RolloutFollower {
    readonly id: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly state: "applied" | "due" | "kept" | "leaving";
}
export interface RolloutStatus extends RolloutRecord {
    readonly followers: readonly RolloutFollower[];
}
export interface FollowerSummary extends FollowerRecord {
    readonly since: number;
}
export declare class ConfigRollouts {
    #private;
    constructor(client: Coordination, options: ConfigOptions);
    list(wait?: WaitOptions): Promise<readonly RolloutRecord[]>;
    begin(changes: Changes, stage: Stage, options?: PublishOptions): Promise<RolloutRecord>;
    advance(key: string, stage: Stage, options?: ChangeOptions): Promise<void>;
    complete(key: string, options?: ChangeOptions): Promise<number>;
    abort(key: string, options?: ChangeOptions): Promise<void>;
    status(key: string, wait?: WaitOptions): Promise<RolloutStatus>;
    followers(wait?: WaitOptions): Promise<readonly FollowerSummary[]>;
}
