import { render } from 'preact';
import { useEffect } from 'preact/hooks';
import { ChangeNotice } from './components/actions/action-button.tsx';
import { ignoreRepeatedPresses } from './components/actions/single-press.ts';
import { Button } from './components/controls.tsx';
import { OpenDialog } from './components/dialogs/dialog.tsx';
import { Account } from './components/layout/account.tsx';
import { listenToKeys, openHelp } from './components/layout/keyboard.tsx';
import { ReadErrors } from './components/layout/pending.tsx';
import { Search } from './components/layout/search.tsx';
import { NoAccess, SignIn } from './components/layout/sign-in.tsx';
import { Theme } from './components/layout/theme.tsx';
import { escapeDirectionControls } from './components/text/direction-controls.ts';
import { Icon } from './components/text/icon.tsx';
import { Time } from './components/text/text.tsx';
import { address, followLinks } from './data/address.ts';
import { findOutage, liveState, overview, startLive, togglePause } from './data/live.ts';
import { authState, may, mayOpen, startSession } from './data/session.ts';
import { useStore } from './data/store.ts';
import { formatHeadline } from './pages/overview.tsx';
import { findSection, Page, SECTIONS } from './routes.tsx';

function App() {
  const auth = useStore(authState);
  const { path } = useStore(address);
  const section = findSection(path);
  useTabTitle(auth.is === 'signed-out' ? 'Sign in' : section?.name);
  // On a phone the navigation scrolls, so bring the current page's link into view.
  useEffect(() => {
    document.querySelector('.top [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [section, auth.is]);
  if (auth.is === 'checking') return auth.errorText === undefined ? null : <Unreachable errorText={auth.errorText} />;
  if (auth.is === 'signed-out') return <SignIn {...auth} />;
  const { session } = auth;
  if (!may('read', 'any')) return <NoAccess session={session} />;
  return (
    <>
      <a class="skip" href="#page">
        Skip to content
      </a>
      <header class="top">
        <a class="brand" href="/" aria-label="Reeve overview">
          Reeve
        </a>
        <Namespace />
        <nav aria-label="Main">
          {SECTIONS.filter(({ href }) => mayOpen(href)).map(({ href, name, icon, startsGroup }) => (
            <a
              key={href}
              href={href}
              class={startsGroup && 'starts-group'}
              aria-current={section?.href === href ? 'page' : undefined}
            >
              <Icon name={icon} />
              {name}
            </a>
          ))}
        </nav>
        <Search />
        <LiveStatus />
        <Account session={session} />
      </header>
      <OfflineBanner />
      <main id="page" tabIndex={-1}>
        <ReadErrors />
        {/* Other rights give other data, so the page starts again. */}
        <Page key={JSON.stringify(session.rights)} path={path} />
      </main>
      <footer>
        <Button class="quiet" onClick={openHelp}>
          Keyboard shortcuts <kbd>?</kbd>
        </Button>
        <Theme />
      </footer>
      <ChangeNotice />
      <OpenDialog key={JSON.stringify(session.rights)} />
    </>
  );
}

function Unreachable({ errorText }: { readonly errorText: string }) {
  return (
    <main class="sign-in">
      <h1>Reeve</h1>
      <p class="error-text">{errorText} Reconnecting…</p>
    </main>
  );
}

/** Shows the namespace when several teams share the coordinators. */
function Namespace() {
  const name = useStore(overview)?.namespace;
  return name === undefined ? null : <span class="namespace">{name}</span>;
}

const STATUS_LABELS = { connecting: 'Connecting', live: 'Live', held: 'Paused', away: 'Offline' } as const;

/** Shows the state of live updates, and pauses or resumes them. */
function LiveStatus() {
  const [how, now] = [useStore(liveState), useStore(overview)];
  const is = how.is === 'live' && now?.away !== undefined ? 'away' : how.is;
  return (
    <button
      type="button"
      class={`live-status ${is}`}
      onClick={togglePause}
      title="Pause or resume live updates (Space)"
    >
      <span aria-hidden="true">{is === 'held' ? '‖' : '●'}</span> {STATUS_LABELS[is]}
    </button>
  );
}

/** Marks the page as stale while the console or the coordinator is unreachable. */
function OfflineBanner() {
  const [how, now] = [useStore(liveState), useStore(overview)];
  const away = findOutage();
  document.documentElement.classList.toggle('stale', Boolean(away));
  if (!away) return <div role="status" />;
  return (
    <div role="status" class="offline-banner">
      {away.service} is unreachable. Showing data from <Time at={away.since} />. Reconnecting…{' '}
      {how.is !== 'away' && now?.problems.find(({ code }) => code === 'no_coordinator')?.advice}
    </div>
  );
}

/** Shows the number of errors in the tab title and icon. */
function useTabTitle(page = 'Reeve'): void {
  const now = useStore(overview);
  const problems = now?.problems.filter(({ severity }) => severity === 'error').length ?? 0;
  const suffix = now?.namespace === undefined ? 'Reeve' : `${now.namespace} · Reeve`;
  useEffect(() => {
    document.title = problems === 0 ? `${page} · ${suffix}` : `(${problems}) ${page} · ${suffix}`;
    const icon = document.querySelector<HTMLLinkElement>('link[rel=icon]');
    if (icon === null) return;
    icon.dataset.calm ??= icon.getAttribute('href') ?? '';
    icon.href = (problems === 0 ? icon.dataset.calm : icon.dataset.alert) ?? '';
  }, [problems, page, suffix]);
}

/** Announces changes in the number of problems to screen readers. Other figures change too often. */
function Announcer() {
  const now = useStore(overview);
  return (
    <div role="status" class="visually-hidden">
      {now && formatHeadline(now.problems.length)}
    </div>
  );
}

escapeDirectionControls();
const root = document.querySelector('#app');
if (root !== null) {
  render(
    <>
      <App />
      <Announcer />
    </>,
    root,
  );
}
followLinks();
ignoreRepeatedPresses();
listenToKeys();
startLive();
startSession();
