import type { Coordination, SessionId } from '../../client/index.ts';
export interface Participant {
    readonly path: string;
    readonly role: "holds" | "waits";
    readonly data: Buffer;
    readonly fence: number;
    readonly since: number;
    readonly sessionId: SessionId;
}
export interface LineView {
    readonly path: string;
    readonly holds: (line: readonly string[], own: number) => boolean;
}
export declare function participantsOf(client: Coordination, { path, holds }: LineView): Promise<readonly Participant[]>;
