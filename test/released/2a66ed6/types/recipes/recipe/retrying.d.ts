import { type Coordination } from '../../client/index.ts';
export interface Retrying {
    readonly client: Coordination;
    readonly path: string;
    readonly stopped: AbortSignal;
}
export declare function retrying<T>({ client, path, stopped }: Retrying, step: () => Promise<T>): Promise<T>;
