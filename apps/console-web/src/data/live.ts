import type { Overview, QueueSummary } from '@reeve/console/answers';
import { type OverviewChanges, withChanges } from '@reeve/console/overview-changes';
import { request } from './api.ts';
import { reconnectDelayMs } from './reconnect.ts';
import { authState, checkSession, getRights, may } from './session.ts';
import { Store } from './store.ts';

/** State of live updates. */
export type LiveState =
  | { readonly is: 'connecting' }
  | { readonly is: 'live' }
  /** The user has paused live updates. */
  | { readonly is: 'held' }
  /** The console server is unreachable. */
  | { readonly is: 'away'; readonly since: number };

export const liveState = new Store<LiveState>({ is: 'connecting' });
/** Stays empty for a user who reads only some queues. */
export const overview = new Store<Overview | undefined>(undefined);
/** The queues that the user may read. */
export const queueSummaries = new Store<readonly QueueSummary[] | undefined>(undefined);
overview.follow(() => queueSummaries.set(overview.value?.queues));
/** Incremented whenever displayed data may be out of date. */
export const updateCount = new Store(0);

/** A hidden tab disconnects from the event stream after this delay. */
const HIDDEN_MS = 30_000;
/** The event stream covers all queues, so the page of a user who reads only some polls instead. */
const POLL_MS = 3_000;

let events: EventSource | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;
/** Failures since the console last responded. */
let failures = 0;
/** Changes with each disconnection, so that a late response is ignored. */
let generation = 0;

/** Returns the service that is unreachable, if any, and the time of the data on the page. */
export function findOutage(): { readonly service: string; readonly since: number } | undefined {
  const [live, away] = [liveState.value, overview.value?.away];
  if (live.is === 'away') return { service: 'The console', since: away?.since ?? live.since };
  return away && { service: 'The coordinator', since: away.since };
}

/** Subscribes to live updates while the user is signed in and the tab is visible. */
export function startLive(): void {
  document.addEventListener('visibilitychange', followVisibility);
  let rights = '';
  authState.follow(() => {
    // Other changes of the session must not resume a paused page.
    if (rights === JSON.stringify(getRights())) return;
    rights = JSON.stringify(getRights());
    if (!may('read')) {
      overview.set(undefined);
      queueSummaries.set(undefined);
    }
    liveState.set({ is: 'connecting' });
    open();
  });
}

function followVisibility(): void {
  clearTimeout(timer);
  if (document.hidden) timer = setTimeout(close, HIDDEN_MS);
  else if (events === undefined) open();
}

/** Pauses or resumes live updates. */
export function togglePause(): void {
  liveState.set({ is: liveState.value.is === 'held' ? 'connecting' : 'held' });
  open();
}

function open(): void {
  close();
  if (!may('read', 'any')) return;
  if (liveState.value.is === 'held') void pollSession();
  else if (may('read')) subscribe();
  else void pollQueues();
}

function subscribe(): void {
  const source = new EventSource('/api/v1/events');
  events = source;
  source.addEventListener('overview', (event) => {
    liveState.set({ is: 'live' });
    overview.set(JSON.parse(event.data) as Overview);
    updateCount.set(updateCount.value + 1);
  });
  source.addEventListener('changes', (event) => {
    if (events !== source || overview.value === undefined) return;
    overview.set(withChanges(overview.value, JSON.parse(event.data) as OverviewChanges));
    updateCount.set(updateCount.value + 1);
  });
  source.addEventListener('news', () => {
    if (events === source) updateCount.set(updateCount.value + 1);
  });
  let wasOpen = false;
  source.addEventListener('open', () => {
    wasOpen = true;
    // The console may have restarted with other grants.
    if (liveState.value.is === 'away') void checkSession();
    failures = 0;
  });
  source.addEventListener('error', () => {
    if (events !== source) return;
    close();
    timer = setTimeout(open, reconnectDelayMs(failures));
    failures += 1;
    if (!wasOpen) return void pollOverview();
    markOffline();
    // The server also closes the stream when the session ends.
    void checkSession();
  });
}

function markOffline(): void {
  if (liveState.value.is !== 'away') liveState.set({ is: 'away', since: Date.now() });
}

/** Polls once instead. `EventSource` hides the cause of a failure, which may only be the limit on open streams. */
async function pollOverview(): Promise<void> {
  const now = await poll<Overview>('/overview');
  if (now !== undefined) overview.set(now);
}

async function pollQueues(): Promise<void> {
  const started = generation;
  const now = await poll<{ readonly queues: readonly QueueSummary[] }>('/queues');
  if (generation !== started) return;
  if (now !== undefined) queueSummaries.set(now.queues);
  if (!document.hidden) timer = setTimeout(open, POLL_MS);
}

/** A paused page must not keep showing its data after a sign-out. */
async function pollSession(): Promise<void> {
  const started = generation;
  await checkSession();
  if (generation === started && !document.hidden) timer = setTimeout(open, POLL_MS);
}

async function poll<T>(path: string): Promise<T | undefined> {
  const session = authState.value;
  const now = await request<T>(path).catch(() => undefined);
  if (liveState.value.is === 'held' || authState.value !== session) return undefined;
  if (now === undefined) return void markOffline();
  failures = 0;
  liveState.set({ is: 'live' });
  updateCount.set(updateCount.value + 1);
  return now;
}

function close(): void {
  generation += 1;
  clearTimeout(timer);
  events?.close();
  events = undefined;
}
