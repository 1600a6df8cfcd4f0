import type { TransactionPart } from '../../client/index.ts';
import type { Layout } from './layout.ts';
import { type NewTask, type TaskId, type TaskStatus, type WorkerRecord } from './task.ts';
export declare function isNotificationWorker({ queues }: Pick<WorkerRecord, "queues">): boolean;
export declare function countSlots(workers: readonly {
    readonly record?: Pick<WorkerRecord, "queues" | "slots"> | undefined;
}[]): number;
export declare const NOTICE_HANDLER = "reeve.notify";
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
export declare const NOTICE_RETRY: {
    attemptsMax: number;
    backoffMs: number;
    backoffMaxMs: number;
};
export declare function newTaskParts(layout: Layout, { taskId, spec }: NewTask, data?: Buffer<ArrayBufferLike>): readonly TransactionPart[];
export declare function noticeMark(layout: Layout, { taskId, spec }: NewTask): readonly TransactionPart[];
export declare function buildNoticeTask(notice: Notice, { taskId, now }: {
    readonly taskId: TaskId;
    readonly now: number;
}): NewTask;
export interface Subscription {
    readonly url: string;
    readonly hash: string;
}
export declare const SUBSCRIPTION_HASH_DIGITS: number;
export declare function subscriptionMark(layout: Layout, taskId: TaskId, { url, hash }: Subscription): TransactionPart;
export declare function parseMarkName(name: string): {
    readonly taskId: TaskId;
    readonly hash: string | undefined;
};
interface CompletionNoticeOptions {
    readonly status: TaskStatus;
    readonly now: number;
    readonly subscription?: Subscription | undefined;
}
export declare function buildCompletionNotice(task: NewTask, { status, now, subscription }: CompletionNoticeOptions): NewTask | undefined;
export {};
