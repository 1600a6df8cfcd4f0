import type { ChunkEvent } from '@reeve/sdk';
import type { Chunk, Execution, Reading } from '../../swarm/observations.ts';
import { type Evidence, type Finding, listPassesOfWork, type Subject } from './subject.ts';

type View = readonly ChunkEvent<Chunk>[];

/** Each chunk arrives once and in order, void chunks are reset, and the chunks of recorded work are complete. */
export function* checkStreams(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { task, run } = subject;
  const readings = evidence.readings.filter(({ taskId }) => taskId === task.id);
  if (run === task.runs.at(-1)) for (const reading of readings) yield* checkReading(reading, subject);
  const late = readings.find(
    ({ start, end, events }) =>
      events.at(-1)?.type === 'finished' &&
      start.position > (run.end?.position ?? Number.POSITIVE_INFINITY) &&
      (end?.position ?? 0) < (run.removed?.position ?? Number.POSITIVE_INFINITY),
  );
  if (late === undefined) return;
  const view = late.events.reduce(applyEvent, []);
  if (late.events.some(({ type }) => type === 'reset') && late === readings.at(-1))
    yield ['stream-void', 'a reader of the finished task got a reset'];
  for (const { events } of readings) {
    const isSameRun =
      task.runs.length === 1 ? events.at(-1)?.type === 'finished' : events.at(-1)?.id === late.events.at(-1)?.id;
    if (isSameRun && JSON.stringify(events.reduce(applyEvent, [])) !== JSON.stringify(view))
      yield ['stream-differs', 'a live reader has other chunks than a later one'];
  }
  const recorded = listRecorded(subject, evidence);
  for (const { value, instruction } of recorded) {
    const count = view.filter((chunk) => chunk.value.execution === value).length;
    if (count !== instruction.args.chunks)
      yield ['stream-lost', `only ${count} chunks of execution ${value} were read`];
  }
  const state = late.events.findLast((event) => event.type === 'published')?.value;
  const isStale = subject.kind === 'plain' ? state !== recorded.at(-1)?.value : state === 'started';
  if (recorded.length > 0 && (isStale || state === undefined)) yield ['state-stale', `the final state is ${state}`];
}

function* checkReading({ events, end }: Reading, { run }: Subject): Generator<Finding> {
  if (end === undefined && run.end !== undefined) yield ['stream-hangs', 'a reader has not ended with its task'];
  const seen = new Set<string>();
  let view: View = [];
  for (const event of events) {
    if (event.type === 'chunk') {
      const { execution, index } = event.value as Chunk;
      const earlier = view.filter(({ step }) => step === event.step);
      const name = `chunk ${index} of execution ${execution}`;
      if (seen.has(name)) yield ['stream-twice', `${name} was read twice`];
      else if (earlier.some(({ value }) => value.execution !== execution))
        yield ['stream-void', `${name} came without a reset`];
      else if (earlier.length !== index) yield ['stream-order', `${name} came after ${earlier.length} others`];
      seen.add(name);
    }
    view = applyEvent(view, event);
  }
}

/** The executions with chunks whose success is stored. */
function listRecorded(subject: Subject, evidence: Evidence): readonly Execution[] {
  const { kind, run, journal, task } = subject;
  const writes = journal.filter(
    ({ entry, commit }) => entry.state === 'succeeded' && commit.zxid < (run.end?.zxid ?? 0),
  );
  // A deleted task may be submitted again under its id.
  const submitted =
    task.runs.findLast(({ isRetry, start }) => !isRetry && start.zxid <= run.start.zxid)?.start.zxid ?? 0;
  return listPassesOfWork(subject, evidence)
    .filter(({ fence }) => (kind === 'durable' ? fence > submitted : run.status?.result === `fence ${fence}`))
    .flatMap(({ executions }) => executions.filter(({ instruction }) => instruction.args.chunks))
    .filter((one, _, all) => !all.some((other) => replaces(other, one, subject) && other.start.atMs <= subject.to))
    .filter(
      ({ name, value }) =>
        kind !== 'durable' || writes.some(({ entry }) => entry.name === name && entry.value === value),
    );
}

function applyEvent(view: View, event: Reading['events'][number]): View {
  if (event.type === 'chunk') return [...view, event as ChunkEvent<Chunk>];
  if (event.type !== 'reset') return view;
  return view.filter(
    ({ stream, step }) => event.stream !== undefined && (stream !== event.stream || step !== event.step),
  );
}

/** A step that runs again after it was undone, or after it had cleaned up, voids its earlier chunks. A clean-up may keep its key. */
function replaces(later: Execution, { name, step, start }: Execution, { task }: Subject): boolean {
  if (later.name !== name || later.start.position <= start.position) return false;
  const isBetween = ({ position }: { readonly position: number }) =>
    start.position < position && position < later.start.position;
  return later.step?.idempotencyKey !== step?.idempotencyKey || task.runs.some((run) => isBetween(run.start));
}
