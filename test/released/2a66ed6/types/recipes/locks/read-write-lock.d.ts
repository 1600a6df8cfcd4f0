import type { Coordination } from '../../client/index.ts';
import { type Participant } from '../contenders/participants.ts';
import { type Access } from './access.ts';
import type { Lock, LockOptions } from './lock.ts';
export interface ReadWriteParticipant extends Participant {
    readonly access: Access;
}
export declare class ReadWriteLock {
    #private;
    readonly path: string;
    readonly read: Lock;
    readonly write: Lock;
    constructor(client: Coordination, options: LockOptions);
    participants(): Promise<readonly ReadWriteParticipant[]>;
}
