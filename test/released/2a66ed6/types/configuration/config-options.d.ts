import type { Coordination } from '../client/index.ts';
import type { WaitOptions } from '../recipes/index.ts';
import type { DraftOptions } from './store/change-draft.ts';
import type { JsonSchema } from './store/schemas.ts';
export interface ConfigOptions {
    readonly path: string;
    readonly author?: string;
    readonly historyMax?: number;
    readonly schemas?: Readonly<Record<string, JsonSchema>>;
}
export interface ChangeOptions extends WaitOptions {
    readonly comment?: string | undefined;
}
export interface ConfigContext extends DraftOptions {
    readonly author: string;
}
export declare function createContext(client: Coordination, { path, author, historyMax, schemas }: ConfigOptions): ConfigContext;
