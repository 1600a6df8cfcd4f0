import type { Coordination, SessionId } from '../../client/index.ts';
export interface Participant {
    readonly path: string;
    readonly role: "holds" | "waits";
    readonly data: Buffer;
    readonly fence: number;
    readonly since: number;
    readonly sessionId: SessionId;
}
export interface ParticipantQuery {
    readonly path: string;
    readonly holds: (contenders: readonly string[], own: number) => boolean;
}
export declare function listParticipants(client: Coordination, { path, holds }: ParticipantQuery): Promise<readonly Participant[]>;
