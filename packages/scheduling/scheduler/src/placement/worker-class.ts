import { meets, offers, type TaskRequirements, type WorkerRecord } from '@reeve/tasks';
import { type GroupOwner, type ServedQueue, WorkerGroup } from './worker-group.ts';
import type { WorkerLoad } from './worker-load.ts';

/** Identifies a class by every field that `offers` reads, except for labels and the host, which may differ in each worker. */
export function toClassKey(record: WorkerRecord): string {
  const { queues, handlers, runs, workflows, hasDurableFallback, memoryMb, resources, devices, pinnedOnly } = record;
  return JSON.stringify([
    queues,
    handlers,
    runs,
    workflows,
    hasDurableFallback,
    memoryMb,
    resources,
    devices,
    pinnedOnly,
    record.subscribed,
  ]);
}

/** Workers with equal offers. Eligibility is computed once per class, so a worker joins or leaves in O(log n). */
export class WorkerClass implements GroupOwner {
  readonly key: string;
  /** Number of slots of the workers that are not draining. */
  slots = 0;
  /** The ready queues that found no room here, with the group that each can use. */
  readonly waiting = new Map<ServedQueue, WorkerGroup>();
  readonly #offer: WorkerRecord;
  readonly #everyone: WorkerGroup = new WorkerGroup(this, undefined);
  /** A group for each set of labels that tasks require. */
  readonly #labelled = new Map<string, WorkerGroup>();

  constructor(key: string, offer: WorkerRecord) {
    this.key = key;
    this.#offer = offer;
  }

  get queues(): readonly string[] {
    return this.#offer.queues;
  }

  get isEmpty(): boolean {
    return this.#everyone.members.size === 0;
  }

  add(load: WorkerLoad): void {
    this.#everyone.add(load);
    for (const group of this.#labelled.values()) addIfLabelled(group, load);
    if (load.record.phase === 'accepting') this.slots += load.record.slots;
  }

  remove(load: WorkerLoad): void {
    this.#everyone.remove(load);
    for (const group of this.#labelled.values()) group.remove(load);
    if (load.record.phase === 'accepting') this.slots -= load.record.slots;
  }

  /** Connects a ready queue to these workers, if they are eligible for it. */
  link(readyQueue: ServedQueue): void {
    const { on, ...others } = readyQueue.requirements;
    if (!offers(this.#offer, others)) return;
    const group = this.#ensureGroup(on);
    group.readyQueues.add(readyQueue);
    readyQueue.groups.push(group);
    readyQueue.workersChanged();
    if (readyQueue.ready > 0) this.waiting.set(readyQueue, group);
  }

  /** Disconnects all ready queues, after the last worker has left. */
  close(): void {
    for (const group of [this.#everyone, ...this.#labelled.values()])
      for (const { groups } of group.readyQueues) groups.splice(groups.indexOf(group), 1);
  }

  /** Wakes the waiting ready queues for which a worker has room. Room to prefetch counts, because they may have to stop it. */
  wakeWaiting(): void {
    for (const [readyQueue, group] of this.waiting) {
      if (group.pick(readyQueue.requirements.prefetch === 'no_slot' ? 'no_slot' : 'allowed') === undefined) continue;
      this.waiting.delete(readyQueue);
      readyQueue.wake();
    }
  }

  dropUnusedGroups(): void {
    for (const [key, group] of this.#labelled) {
      if (group.readyQueues.size > 0) continue;
      for (const load of group.members) group.remove(load);
      this.#labelled.delete(key);
    }
  }

  #ensureGroup(on: TaskRequirements['on']): WorkerGroup {
    if (on === undefined) return this.#everyone;
    const key = JSON.stringify(on);
    const known = this.#labelled.get(key);
    if (known !== undefined) return known;
    const group = new WorkerGroup(this, on);
    for (const load of this.#everyone.members) addIfLabelled(group, load);
    this.#labelled.set(key, group);
    return group;
  }
}

function addIfLabelled(group: WorkerGroup, load: WorkerLoad): void {
  if (meets(load.record, { on: group.on ?? {} })) group.add(load);
}
