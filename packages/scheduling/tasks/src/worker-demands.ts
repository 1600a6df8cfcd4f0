import type { TaskSpec, WorkerRecord } from './task.ts';

/** Maximum number of labels that a task may require. */
export const LABELS_MAX = 8;
/** The format of a required label, for messages. */
export const LABEL_RULE = 'a name and a value, such as zone=a, of at most 256 characters each';

const LABEL_TEXT = /^[^\p{Cc}\u2028\u2029]{0,256}$/u;

/** A task's requirements on its worker, besides the queue and handler. */
export type WorkerDemands = Pick<TaskSpec, 'on' | 'memoryMb'>;

export type WorkerOffer = Pick<WorkerRecord, 'labels' | 'memoryMb'>;

export function isLabel(name: string, value: unknown): value is string {
  return name !== '' && LABEL_TEXT.test(name) && typeof value === 'string' && LABEL_TEXT.test(value);
}

export function hasLabels({ labels }: Pick<WorkerOffer, 'labels'>, { on }: Pick<WorkerDemands, 'on'>): boolean {
  return on === undefined || Object.entries(on).every(([name, value]) => labels[name] === value);
}

/** Whether a worker meets the demands. One that declares no memory meets no memory requirement. */
export function meets(offer: WorkerOffer, demands: WorkerDemands): boolean {
  return (demands.memoryMb === undefined || (offer.memoryMb ?? 0) >= demands.memoryMb) && hasLabels(offer, demands);
}
