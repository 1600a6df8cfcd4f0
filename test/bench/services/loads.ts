import type { Unit } from './figures.ts';
import type { RequestsBySide } from './side.ts';

/** A client's measurements: durations or rates. */
export type Answer = Readonly<Record<string, number | readonly number[]>>;

/** A metric's title and its field in the response. */
export interface Figure {
  readonly title: string;
  readonly unit: Unit;
  readonly of: string;
}

/** The request for each side's client, and the metrics to report. Each load uses its own path. */
export interface Load {
  readonly told: RequestsBySide;
  readonly figures: readonly Figure[];
}

const SESSIONS = 10;
const HAND_OVERS = 200;
const ADD_SECONDS = 3;
/** Curator's acknowledged queue is slow, so more items would take minutes. */
const QUEUE_ITEMS = 1_000;
const ITEM_BYTES = 128;
const PUBLICATIONS = 10;
const CONSUMERS = 4;
const ITEMS_AT_ONCE = 16;

const both = (told: Record<string, unknown>): RequestsBySide => ({ reeve: told, curator: told });

function handOver(waiters: number): Load {
  const told = { what: 'handOver', waiters, sessions: Math.min(SESSIONS, waiters + 1), count: HAND_OVERS };
  return { told: both(told), figures: [{ title: `lock hand-over, ${waiters} waiters`, unit: 'ms', of: 'tookMs' }] };
}

function add(adders: number): Load {
  const title = adders === 1 ? 'counter, one session' : `counter, ${adders} sessions contending`;
  const figures: readonly Figure[] = [
    { title, unit: '/s', of: 'perS' },
    { title: `${title}: one addition`, unit: 'ms', of: 'tookMs' },
  ];
  return { told: both({ what: 'add', adders, seconds: ADD_SECONDS }), figures };
}

const queueFigures = (title: string): readonly Figure[] => [
  { title: `${title}: put`, unit: '/s', of: 'putPerS' },
  { title: `${title}: taken`, unit: '/s', of: 'takePerS' },
];

const items = { items: QUEUE_ITEMS, bytes: ITEM_BYTES };

/** The benchmarks, by their command-line names. */
export const chapters: Readonly<Record<string, readonly Load[]>> = {
  locks: [handOver(2), handOver(50), handOver(500)],
  counters: [
    add(1),
    add(SESSIONS),
    {
      told: { reeve: { what: 'mergedAdd', adders: 1, seconds: ADD_SECONDS } },
      figures: [{ title: 'counter, 100 callers of one session', unit: '/s', of: 'perS' }],
    },
    {
      told: { reeve: { what: 'range', adders: SESSIONS, seconds: ADD_SECONDS } },
      figures: [{ title: `numbers of a sequence range, ${SESSIONS} sessions`, unit: '/s', of: 'perS' }],
    },
  ],
  queues: [
    {
      told: both({ what: 'queue', consumers: CONSUMERS, atOnce: 1, ...items }),
      figures: queueFigures(`queue, acknowledged, ${CONSUMERS} consumers`),
    },
    {
      told: {
        reeve: { what: 'queue', consumers: CONSUMERS, atOnce: ITEMS_AT_ONCE, ...items },
        curator: { what: 'simpleQueue', consumers: CONSUMERS, ...items },
      },
      figures: queueFigures(`queue, ${ITEMS_AT_ONCE} items at once; SimpleDistributedQueue`),
    },
  ],
};

/** A load whose subscribers are set up first. */
export interface Publication extends Load {
  readonly subscribe: RequestsBySide;
}

/**
 * Publishes to plain subscribers, and to subscribers that report the version they applied, which Curator's caches
 * cannot do.
 */
export function publishing(subscribers: number): readonly Publication[] {
  const title = `publish to the last of ${subscribers} subscribers`;
  const told = { what: 'publish', count: PUBLICATIONS };
  return [
    {
      subscribe: both({ what: 'subscribe', report: 'off' }),
      told: both(told),
      figures: [{ title, unit: 'ms', of: 'tookMs' }],
    },
    {
      subscribe: { reeve: { what: 'subscribe', report: 'on' } },
      told: { reeve: told },
      figures: [{ title: `${title}, each of which reports it`, unit: 'ms', of: 'tookMs' }],
    },
  ];
}
