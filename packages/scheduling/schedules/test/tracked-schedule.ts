import {
  afterSubmitting,
  compileRule,
  initialProgress,
  type PlannedTick,
  planTicks,
  type Schedule,
  type TickRecord,
  tickTaskId,
  withNext,
} from '@reeve/schedules';
import { SPEC_DEFAULTS } from '@reeve/tasks';

const task = { ...SPEC_DEFAULTS, work: { kind: 'handler', handler: 'h', payload: null } } as const;
const { notBefore: _, ...scheduled } = task;

function scheduleOf(different: Partial<Schedule>): Schedule {
  return {
    name: 's',
    cron: ['*/15 * * * *'],
    everyMs: 0,
    phaseMs: 0,
    timeZone: 'UTC',
    spreadMs: 0,
    overlap: 'allow',
    missed: 'latest',
    task: scheduled,
    ...different,
  };
}

/** A schedule and its progress, as a primary tracks them. */
export class TrackedSchedule {
  readonly schedule: Schedule;
  record: TickRecord;

  constructor(different: Partial<Schedule>, since: number) {
    this.schedule = scheduleOf(different);
    this.record = initialProgress(this.schedule, { czxid: 1, at: since });
  }

  /** Plans until nothing is due, and returns the submitted ticks. */
  plan(now: number, tasksMax = 1_000): PlannedTick[] {
    const made: PlannedTick[] = [];
    for (;;) {
      const next = compileRule(this.schedule);
      const plan = planTicks({ schedule: this.schedule, record: this.record, next, now, tasksMax });
      const own = plan.made.map((tick) => ({ ...tick, taskId: tickTaskId({ name: 's', czxid: 1, at: tick.at }) }));
      const after = withNext(afterSubmitting(plan.record, own), this.schedule, next);
      made.push(...plan.made);
      const isDone = JSON.stringify(after) === JSON.stringify(this.record);
      this.record = after;
      if (isDone) return made;
    }
  }

  finishAll(): void {
    this.record = { ...this.record, unfinished: [] };
  }
}
