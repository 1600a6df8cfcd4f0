import type { TransactionPart } from '../client/index.ts';
import type { Layout } from './layout.ts';
import { type NewTask, type TaskId, type TaskStatus, type WorkerRecord } from './task.ts';
export declare const NOTICE_QUEUE = "reeve-notify";
export declare const NOTICE_HANDLER = "reeve.notify";
export declare function isTeller({ queues }: Pick<WorkerRecord, "queues">): boolean;
export declare const NOTIFY_URL_MAX = 2000;
export interface NoticeEvent {
    readonly type: string;
    readonly timestamp: string;
    readonly text: string;
    readonly data: object;
}
export interface Notice {
    readonly to: string;
    readonly event: NoticeEvent;
}
export declare function newTaskParts(layout: Layout, { taskId, spec }: NewTask, data?: Buffer<ArrayBufferLike>): readonly TransactionPart[];
export declare function noticeMark(layout: Layout, { taskId, spec }: NewTask): readonly TransactionPart[];
export declare function taskOfNotice(notice: Notice, { taskId, now }: {
    readonly taskId: TaskId;
    readonly now: number;
}): NewTask;
export declare function noticeOfEnd({ taskId, spec }: NewTask, { status, now }: {
    readonly status: TaskStatus;
    readonly now: number;
}): NewTask | undefined;
