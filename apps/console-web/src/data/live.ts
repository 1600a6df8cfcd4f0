import type { Overview } from '@reeve/console/answers';
import { type OverviewChanges, withChanges } from '@reeve/console/overview-changes';
import { request } from './api.ts';
import { reconnectDelayMs } from './reconnect.ts';
import { authState, checkKey } from './session.ts';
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
export const overview = new Store<Overview | undefined>(undefined);
/** Incremented whenever displayed data may be out of date. */
export const updateCount = new Store(0);

/** A hidden tab disconnects from the event stream after this delay. */
const HIDDEN_MS = 30_000;

let events: EventSource | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;
/** Failures since the console last responded. */
let failures = 0;

/** Subscribes to live updates while the tab is visible. */
export function startLive(): void {
  // Adding the same listener after another sign-in has no effect.
  document.addEventListener('visibilitychange', followVisibility);
  open();
}

function followVisibility(): void {
  clearTimeout(timer);
  if (document.hidden) timer = setTimeout(close, HIDDEN_MS);
  else if (events === undefined) open();
}

/** Pauses or resumes live updates. */
export function togglePause(): void {
  if (liveState.value.is === 'held') {
    liveState.set({ is: 'connecting' });
    open();
  } else {
    close();
    liveState.set({ is: 'held' });
  }
}

function open(): void {
  close();
  if (liveState.value.is === 'held' || authState.value.is !== 'signed-in') return;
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
    failures = 0;
  });
  source.addEventListener('error', () => {
    if (events !== source) return;
    close();
    timer = setTimeout(open, reconnectDelayMs(failures));
    failures += 1;
    if (wasOpen) markOffline();
    else void pollOverview();
  });
}

function markOffline(): void {
  if (liveState.value.is !== 'away') liveState.set({ is: 'away', since: Date.now() });
}

/** Polls once instead. `EventSource` hides the cause of a failure, which may only be the limit on open streams. */
async function pollOverview(): Promise<void> {
  try {
    const now = await request<Overview>('/overview');
    failures = 0;
    if (liveState.value.is === 'held') return;
    liveState.set({ is: 'live' });
    overview.set(now);
    updateCount.set(updateCount.value + 1);
  } catch {
    if (liveState.value.is !== 'held') markOffline();
    void checkKey();
  }
}

function close(): void {
  clearTimeout(timer);
  events?.close();
  events = undefined;
}
