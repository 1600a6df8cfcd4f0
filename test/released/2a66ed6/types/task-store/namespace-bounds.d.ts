import type { Coordination, RequestOptions } from '../client/index.ts';
import { Layout, type NamespaceBounds } from '../tasks/index.ts';
export declare function readBounds(client: Coordination, root: string, options?: RequestOptions): Promise<NamespaceBounds>;
export declare function readCapacityBytes(client: Coordination, options?: RequestOptions): Promise<number | undefined>;
export declare function mayHaveHardQuota(client: Coordination, path: string, options?: RequestOptions): Promise<boolean>;
export declare function requireRoomForWorker(client: Coordination, layout: Layout): Promise<void>;
export declare function countBytes(client: Coordination, root: string): Promise<void>;
export declare function countedBytes(client: Coordination, root: string): Promise<number | undefined>;
export declare function forgetBytes(client: Coordination, root: string): Promise<void>;
