import { type ComponentChildren, createContext } from 'preact';
import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { countText, durationText } from '../components/text/format.ts';
import { Icon, type IconName } from '../components/text/icon.tsx';
import { TerminalText } from '../components/text/text.tsx';
import {
  type Activity,
  buildScale,
  type Cut,
  type Interval,
  listTicks,
  locate,
  type TimeScale,
} from '../components/time/time-scale.ts';
import { useNow } from '../data/clock.ts';
import type { Status } from '../data/task-status.ts';
import type { Period } from './model/run-events.ts';

/** The time axis that all rows share. */
interface Axis {
  readonly scale: TimeScale;
  /** Makes room for a row that ends later than the task, such as a child that outlives it. */
  readonly extendTo: (time: number) => void;
  /** Whether the axis starts at a manual retry, so that rows before it belong to an earlier run. */
  readonly isRetry: boolean;
}

const AxisContext = createContext<Axis | undefined>(undefined);
const ActivitiesContext = createContext<(change: (known: readonly Activity[]) => readonly Activity[]) => void>(
  () => {},
);

/** Keeps the axis from cutting the times at which the caller's rows ran. */
export function useActivity(activity: Activity): void {
  const update = useContext(ActivitiesContext);
  useLayoutEffect(() => {
    update((known) => [...known, activity]);
    return () => update((known) => known.filter((one) => one !== activity));
  }, [activity]);
}

/** Connects a row to the list that may fold it away. */
export interface RowHandle {
  /** Called when the user turns to the row. */
  readonly keep: () => void;
  /** Set to expand and focus the row, which then calls it. */
  readonly onRevealed: (() => void) | undefined;
}

export const RowContext = createContext<RowHandle | undefined>(undefined);

interface TimelineProps {
  readonly period: Period;
  readonly isRetry: boolean;
  readonly children: ComponentChildren;
}

/** A table of nested rows, each with a bar on a shared time axis. */
export function Timeline({ period: { from, to }, isRetry, children }: TimelineProps) {
  const [latest, setLatest] = useState(0);
  const now = useNow({ isTicking: to === undefined });
  const [activities, setActivities] = useState<readonly Activity[]>([]);
  const [isShortened, setShortened] = useState(true);
  const whole = { from, to: Math.max(from + 1, latest, to ?? now) };
  const shortened = buildScale(whole, {
    work: activities.flatMap(({ work }) => work),
    marks: activities.flatMap(({ marks }) => marks),
  });
  const scale = isShortened ? shortened : buildScale(whole, { work: [whole], marks: [] });
  const axis = { scale, extendTo: (time: number) => setLatest((known) => Math.max(known, time)), isRetry };
  const cutMs = shortened.cuts.reduce((sum, cut) => sum + cut.to - cut.from, 0);
  return (
    <>
      <table class="timeline" style={{ '--cuts': drawCuts(scale.cuts) }}>
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col" class="timeline-status">
              Status
            </th>
            <th scope="col" class="number">
              Duration
            </th>
            <th scope="col" class="timeline-track">
              <span class="visually-hidden">Start</span>
              <div class="axis" aria-hidden="true">
                {listTicks(scale).map((ms) => (
                  <span key={ms} style={{ left: percent(locate(scale, from + ms)) }}>
                    {ms === 0 ? '0' : durationText(ms)}
                  </span>
                ))}
              </div>
            </th>
          </tr>
        </thead>
        <tbody>
          <ActivitiesContext.Provider value={setActivities}>
            <AxisContext.Provider value={axis}>{children}</AxisContext.Provider>
          </ActivitiesContext.Provider>
        </tbody>
      </table>
      {cutMs > 0 && (
        <label class="choice timeline-cuts">
          <input type="checkbox" checked={isShortened} onChange={() => setShortened(!isShortened)} />
          <span class="cut-sample" /> Shorten {countText(shortened.cuts.length, 'long wait')} (
          {formatElapsed(cutMs, { from, to })})
        </label>
      )}
    </>
  );
}

/** Returns a mask with a band for each cut. All tracks share it, so that a cut adds no element to a row. */
function drawCuts(cuts: readonly Cut[]): string {
  const bands = cuts.map(({ start, end }) => `transparent 0 ${percent(start)}, black 0 ${percent(end)}`);
  return `linear-gradient(to right, ${[...bands, 'transparent 0 100%'].join(', ')})`;
}

function percent(fraction: number): string {
  return `${(100 * Math.min(1, Math.max(0, fraction))).toFixed(2)}%`;
}

interface RowProps {
  readonly depth: number;
  readonly icon: IconName;
  /** Colours the icon and the bar. */
  readonly status: Status;
  readonly name: string;
  readonly href?: string | undefined;
  /** Short text after the name. */
  readonly label?: ComponentChildren;
  /** A second line. */
  readonly note?: ComponentChildren;
  readonly action?: ComponentChildren;
  readonly badge: ComponentChildren;
  readonly period: Period | undefined;
  /** Draws a hatched bar, for time in which nothing ran. */
  readonly isWait?: boolean;
  /** The parts of the period in which something ran, if not all of it. */
  readonly work?: readonly Period[] | undefined;
  /** For a row whose list renders the rows below it. */
  readonly fold?: { readonly isOpen: boolean; readonly onToggle: () => void };
  /** The rows below this one. They are mounted, and so fetch their data, only while it is expanded. */
  readonly children?: ComponentChildren;
  readonly startsOpen?: boolean;
}

/** One row of the timeline. */
export function TimelineRow(props: RowProps) {
  const { depth, icon, status, name, href, label, note, badge, period, fold, children, startsOpen = false } = props;
  const [choice, setChoice] = useState<boolean>();
  const isOpen = fold?.isOpen ?? choice ?? startsOpen;
  const { row, keep } = useRowHandle(() => setChoice(true));
  const toggle = () => {
    keep?.();
    setChoice(!isOpen);
  };
  const now = useNow({ isTicking: period !== undefined && period.to === undefined });
  const to = period && Math.max(period.from, period.to ?? now);
  return (
    <>
      <tr ref={row} onFocusIn={keep}>
        <th scope="row" style={{ '--depth': `${depth}` }}>
          <div class="timeline-name">
            {children || fold ? (
              <button
                type="button"
                class={href === undefined ? 'toggle row-link' : 'toggle'}
                aria-expanded={isOpen}
                aria-label={`${fold ? 'Steps' : 'Details'} of ${name}`}
                data-key="e"
                onClick={fold?.onToggle ?? toggle}
              >
                <Icon name="chevron" />
              </button>
            ) : (
              <span class="toggle" />
            )}
            <Icon name={icon} status={status} />
            <div class="timeline-title">
              {href === undefined ? (
                name
              ) : (
                <a class="row-link" href={href}>
                  {name}
                </a>
              )}{' '}
              {label && <span class="count">{label}</span>}
            </div>
            {props.action}
            {note && <Note note={note} />}
          </div>
        </th>
        <td class="timeline-status">{badge}</td>
        <td class="number">{period && to !== undefined && formatElapsed(to - period.from, period)}</td>
        <td class="timeline-track">
          {period && to !== undefined && (
            <Bar
              from={period.from}
              to={to}
              status={status}
              work={
                props.work?.map((part) => ({ from: part.from, to: part.to ?? to })) ?? (props.isWait ? [] : undefined)
              }
            />
          )}
        </td>
      </tr>
      {isOpen && <RowContext.Provider value={undefined}>{children}</RowContext.Provider>}
    </>
  );
}

function useRowHandle(open: () => void) {
  const { keep, onRevealed } = useContext(RowContext) ?? {};
  const row = useRef<HTMLTableRowElement>(null);
  useEffect(() => {
    if (onRevealed === undefined) return;
    open();
    row.current?.querySelector<HTMLElement>('button, a')?.focus({ preventScroll: true });
    row.current?.scrollIntoView({ block: 'center' });
    onRevealed();
  }, [onRevealed]);
  return { row, keep };
}

function Note({ note }: Pick<RowProps, 'note'>) {
  const isText = typeof note === 'string';
  return (
    <div class="timeline-note" title={isText ? note : undefined}>
      {isText ? <TerminalText text={note} /> : note}
    </div>
  );
}

/** A duration that is still growing is shown in whole seconds, because it is redrawn once a second. */
function formatElapsed(ms: number, { to }: Period): string {
  return durationText(to === undefined && ms >= 1_000 ? ms - (ms % 1_000) : ms);
}

interface BarProps {
  readonly from: number;
  readonly to: number;
  readonly status: Status;
  /** The rest of the bar is hatched. Default: all of it. */
  readonly work: readonly Interval[] | undefined;
}

function Bar({ from, to, status, work }: BarProps) {
  const { scale, extendTo, isRetry } = useContext(AxisContext) as Axis;
  // A bar that grows re-renders with the axis, so it extends the axis only when it is a whole tick ahead.
  const isBeyond = to > scale.to;
  useEffect(() => {
    if (isBeyond) extendTo(to);
  }, [isBeyond, Math.floor(to / 1_000)]);
  if (isRetry && to < scale.from) return <span class="detail">in an earlier run</span>;
  const text = `Started after ${durationText(Math.max(0, from - scale.from))}`;
  const place = (part: Interval) => {
    const start = locate(scale, part.from);
    return { '--start': percent(start), width: percent(locate(scale, part.to) - start) };
  };
  return (
    <div class="track" role="img" aria-label={text} title={text}>
      <span class={work ? 'span wait' : 'span'} data-status={status} style={place({ from, to })} />
      {work?.map(
        (part) => part.to >= from && <span key={part.from} class="span" data-status={status} style={place(part)} />,
      )}
    </div>
  );
}

/** A row whose content spans all columns. */
export function WideRow({ depth, children }: { readonly depth: number; readonly children: ComponentChildren }) {
  return (
    <tr class="timeline-wide">
      <td colSpan={4} style={{ '--depth': `${depth}` }}>
        {children}
      </td>
    </tr>
  );
}
