import type { Coordination, WatchListener } from '../../client/index.ts';
export declare function retryCleanup(client: Coordination, path: string, step: () => Promise<void>): Promise<void>;
export declare function waitForCleanup(client: Coordination, work: Promise<void>): Promise<void>;
export declare function disarm(client: Coordination, path: string, listener: WatchListener): Promise<void>;
