import type { Coordination, RequestOptions } from '../client/index.ts';
import { Layout } from '../tasks/index.ts';
export declare function initialise(client: Coordination, layout: Layout, options?: RequestOptions): Promise<void>;
export declare function listRequiredFolders(layout: Layout): readonly string[];
export declare function addFolders(client: Coordination, folders: readonly string[]): Promise<void>;
export declare function addPlainFolders(client: Coordination, folders: readonly string[]): Promise<void>;
