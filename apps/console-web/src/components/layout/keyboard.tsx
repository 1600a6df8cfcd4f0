import { address, isFilterName, navigate } from '../../data/address.ts';
import { togglePause } from '../../data/live.ts';
import { may, mayOpen } from '../../data/session.ts';
import { persistentStore, useStore } from '../../data/store.ts';
import { closeDataTable } from '../charts/data-table.tsx';
import { Checkbox } from '../controls.tsx';
import { InfoDialog, openDialog } from '../dialogs/dialog.tsx';
import { zone } from '../text/format.ts';
import { findTaskHref } from './search.tsx';

/** Single-key shortcuts interfere with speech input, so they can be turned off. */
const singleKeyShortcuts = persistentStore<'on' | 'off'>('letters', 'on');

/** The pages that `g` and a letter open. */
const PAGES = [
  ['o', '/', 'Overview'],
  ['t', '/tasks', 'Tasks'],
  ['f', '/failures', 'Failures'],
  ['c', '/charts', 'Charts'],
  ['q', '/queues', 'Queues'],
  ['h', '/handlers', 'Handlers'],
  ['s', '/schedules', 'Schedules'],
  ['w', '/workflows', 'Workflows'],
  ['m', '/machines', 'Machines'],
] as const;

type Shortcut = readonly [keys: string, description: string, isOffered?: boolean];

function listShortcuts(): readonly Shortcut[] {
  const pages = PAGES.filter(([, href]) => mayOpen(href));
  const mayOperate = may('operate', 'any');
  const all: readonly Shortcut[] = [
    ['/', 'Search'],
    ['Ctrl+V', 'Open the task whose id is on the clipboard'],
    [`g then ${pages.map(([key]) => key).join(', ')}`, `Go to ${pages.map(([, , name]) => name).join(', ')}`],
    ['j, k', 'Next row, previous row'],
    ['Enter', 'Open the row'],
    ['x', 'Select the row', mayOperate],
    ['e', 'Expand or collapse a timeline row'],
    ['f', "Filter by the row's handler"],
    ['r, c', 'Retry, cancel (confirm with Enter)', mayOperate],
    ['s', 'Run a delayed task now', mayOperate],
    ['p, l', 'Pause or resume a queue or handler, set a concurrency limit', mayOperate],
    ['d', 'Drain or resume a host', may('operate')],
    ['z', 'Undo', mayOperate],
    ['[ and ]', 'Older page, newest page'],
    ['t', 'Go to a time'],
    ['u', 'Switch between UTC and local time'],
    ['Space', 'Pause or resume live updates'],
    ['Esc', 'Go back'],
  ];
  return all.filter(([, , isOffered = true]) => isOffered);
}

let isAwaitingPage = false;

/** Installs the keyboard shortcuts. */
export function listenToKeys(): void {
  document.addEventListener('keydown', (event) => {
    const target = event.target as HTMLElement;
    // On layouts where "[" needs AltGr, browsers report Ctrl and Alt as pressed.
    const isChord = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState('AltGraph');
    if (isChord || capturesKeys(target) || !may('read', 'any')) return;
    if (event.key === 'Escape') return closeDataTable() ? undefined : history.back();
    const isUsed = target.matches('button, a, summary, input') && (event.key === ' ' || event.key === 'Enter');
    if (singleKeyShortcuts.value === 'off' || isUsed || !runShortcut(event.key)) return;
    event.preventDefault();
  });
  document.addEventListener('paste', (event) => {
    const task = findTaskHref(event.clipboardData?.getData('text') ?? '');
    if (task !== undefined && !capturesKeys(event.target as HTMLElement)) navigate(task);
  });
}

/** Whether keystrokes belong to a form field or a dialog. */
function capturesKeys(target: HTMLElement): boolean {
  return (
    target.matches('input:not([type=checkbox]), textarea, select') || document.querySelector('dialog[open]') !== null
  );
}

/** Runs a shortcut. Returns `false` when the key has none. */
function runShortcut(key: string): boolean {
  const page = isAwaitingPage ? PAGES.find(([letter]) => letter === key)?.[1] : undefined;
  isAwaitingPage = key === 'g' && !isAwaitingPage;
  if (page !== undefined && !mayOpen(page)) return false;
  if (page !== undefined) navigate(page);
  else if (key === 'g') return true;
  else if (key === '/') document.querySelector<HTMLInputElement>('#find')?.focus();
  else if (key === '?') openHelp();
  else if (key === ' ') togglePause();
  else if (key === 'u') zone.set(zone.value === 'utc' ? 'local' : 'utc');
  else if (key === 'j' || key === 'k') move(key === 'j' ? 1 : -1);
  else if (key === 'x') currentRow()?.querySelector<HTMLInputElement>('input[type=checkbox]')?.click();
  else if (key === 'f') filterByRow();
  else return press(key);
  return true;
}

/**
 * Activates the element with this `data-key`, preferring the current row. An action without confirmation is only
 * focused.
 */
function press(key: string): boolean {
  const wanted = `[data-key="${CSS.escape(key)}"]`;
  const row = currentRow();
  // The buttons may belong to the card that contains the row.
  const near = [row, row?.parentElement?.closest('li'), document];
  const found = near.map((part) => part?.querySelector<HTMLElement>(wanted)).find((button) => button) ?? null;
  // The user may not change this row, and another row's button must not stand in for it.
  const owner = found?.closest('tr, li');
  if (row && owner && !owner.contains(row) && owner.parentElement === row.parentElement) return false;
  if (found?.dataset.acts === 'immediately') found.focus();
  else found?.click();
  return found !== null;
}

function currentRow(): Element | null | undefined {
  return document.activeElement?.closest('tr, li');
}

function move(by: 1 | -1): void {
  const rows = [...document.querySelectorAll<HTMLElement>('.row-link')];
  const at = rows.findIndex((row) => row.closest('tr, li') === currentRow());
  const next = rows[at < 0 ? 0 : Math.min(rows.length - 1, Math.max(0, at + by))];
  next?.focus();
  next?.scrollIntoView({ block: 'nearest' });
}

function filterByRow(): void {
  const handler = currentRow()?.getAttribute('data-handler');
  if (handler === null || handler === undefined) return;
  const query = new URLSearchParams([...address.value.query].filter(([name]) => isFilterName(name)));
  query.set('handler', handler);
  navigate(`/tasks?${query}`);
}

export function openHelp(): void {
  openDialog(<ShortcutHelp />);
}

/** Lists the keyboard shortcuts. */
function ShortcutHelp() {
  const setting = useStore(singleKeyShortcuts);
  return (
    <InfoDialog title="Keyboard shortcuts">
      <dl class="shortcuts">
        {listShortcuts().map(([key, description]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
      <Checkbox checked={setting === 'on'} onToggle={(isOn) => singleKeyShortcuts.set(isOn ? 'on' : 'off')}>
        Enable single-key shortcuts
      </Checkbox>
    </InfoDialog>
  );
}
