import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { useTimeZone } from '../text/format.ts';
import { type ChartData, formatInterval, formatValue, type Series } from './chart-data.ts';

const HEIGHT = 170;
const FONT = '12px system-ui, sans-serif';
const SECOND_MS = 1_000;
const DAY_MS = 86_400_000;
const DECIMAL_STEPS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].flatMap((power) => [1, 2, 5].map((step) => step * 10 ** power));
const CLOCK_SECONDS = [15, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 43_200];
/** Tick distances that read well as durations. */
const DURATION_STEPS = [
  ...DECIMAL_STEPS.filter((ms) => ms <= 10 * SECOND_MS),
  ...CLOCK_SECONDS.map((seconds) => seconds * SECOND_MS),
  ...DECIMAL_STEPS.map((days) => days * DAY_MS),
];
const DASHES = { dashed: [6, 4], dotted: [2, 3] } as const;
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

/** The hovered interval, and the pointer's distance from the left edge of the chart. */
interface Hover {
  readonly index: number;
  readonly left: number;
  readonly side: 'left' | 'right';
}

/** Draws a chart on a canvas, with a tooltip. The caller supplies the text alternative. */
export function TimePlot({ data }: { readonly data: ChartData }) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const [hover, setHover] = useState<Hover>();
  const timeZone = useTimeZone();
  useLayoutEffect(() => {
    const element = container.current as HTMLElement;
    const created = new uPlot(buildOptions(element, { data, timeZone, onHover: setHover }), toColumns(data), element);
    plot.current = created;
    const resizes = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    resizes.observe(element);
    const unfollow = followTheme(() => created.redraw());
    return () => {
      unfollow();
      resizes.disconnect();
      created.destroy();
    };
  }, [timeZone, data.stepMs]);
  useLayoutEffect(() => plot.current?.setData(toColumns(data)), [data]);
  return (
    <>
      <div ref={container} />
      {hover && hover.index < data.times.length && <Tooltip data={data} hover={hover} timeZone={timeZone} />}
    </>
  );
}

interface TooltipProps {
  readonly data: ChartData;
  readonly hover: Hover;
  readonly timeZone: string | undefined;
}

function Tooltip({ data, hover: { index, left, side }, timeZone }: TooltipProps) {
  return (
    <div class={`plot-tooltip ${side}`} style={{ '--pointer': `${left}px` }}>
      <p>{formatInterval(data, index, timeZone)}</p>
      {data.series.map(({ name, color, look, values }) => (
        <p key={name}>
          <span class={`swatch ${look}`} style={{ color: `var(${color})` }} /> {name}{' '}
          <strong>{formatValue(values[index] ?? null, data.unit)}</strong>
        </p>
      ))}
    </div>
  );
}

/** Places each value in the middle of its interval. */
function toColumns({ times, stepMs, series }: ChartData): uPlot.AlignedData {
  return [times.map((at) => at + stepMs / 2), ...series.map(({ values }) => [...values])];
}

interface PlotSettings {
  readonly data: ChartData;
  readonly timeZone: string | undefined;
  readonly onHover: (hover: Hover | undefined) => void;
}

function buildOptions(element: HTMLElement, { data, timeZone, onHover }: PlotSettings): uPlot.Options {
  const { unit, stepMs } = data;
  const color =
    (token: string, opacity = 1) =>
    () =>
      resolveColor(element, token, opacity);
  const axis = { font: FONT, stroke: color('--muted'), ticks: { show: false }, gap: 6 };
  const steps = unit === 'ms' ? DURATION_STEPS : DECIMAL_STEPS;
  return {
    width: element.clientWidth,
    height: HEIGHT,
    ms: 1,
    padding: [10, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    ...(timeZone && { tzDate: (at: number) => uPlot.tzDate(new Date(at), timeZone) }),
    scales: {
      x: { range: (_, first, last) => [first - stepMs / 2, last + stepMs / 2] },
      y: { range: (_, __, max) => [0, roundUp(max || 1, steps)] },
    },
    axes: [
      { ...axis, size: 24, space: 64, grid: { show: false }, values: (_, ticks) => formatTicks(ticks, timeZone) },
      {
        ...axis,
        size: unit === 'ms' ? 62 : 42,
        grid: { stroke: color('--line'), width: 1 },
        splits: (_, __, ___, max) => listTicks(max, steps),
        values: (_, ticks) =>
          ticks.map((tick) => (unit === 'ms' && tick > 0 ? formatTick(tick) : compact.format(tick))),
      },
    ],
    series: [{}, ...data.series.map((series) => toPlotSeries(series, color))],
    hooks: {
      setCursor: [
        ({ cursor: { idx, left = -1 }, over }) => {
          const side = left > over.clientWidth / 2 ? 'left' : 'right';
          onHover(
            typeof idx === 'number' && left >= 0 ? { index: idx, left: over.offsetLeft + left, side } : undefined,
          );
        },
      ],
    },
  };
}

function toPlotSeries(
  { color: token, look }: Series,
  color: (token: string, opacity?: number) => () => string,
): uPlot.Series {
  const bars = uPlot.paths.bars?.({ size: [0.75, 24, 1] });
  if (look === 'bars' && bars) return { paths: bars, width: 0, fill: color(token, 0.8), points: { show: false } };
  return {
    stroke: color(token),
    width: 1.5,
    ...(look === 'area' && { fill: color(token, 0.15) }),
    ...((look === 'dashed' || look === 'dotted') && { dash: [...DASHES[look]] }),
    points: { show: false, size: 4, width: 0, fill: color(token), filter: findIsolatedValues },
  };
}

/** A value between two gaps has no line, so it is drawn as a dot. */
function findIsolatedValues({ data }: uPlot, seriesIndex: number): number[] {
  const values = [...(data[seriesIndex] ?? [])];
  const has = (at: number) => typeof values[at] === 'number';
  return [...values.keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1));
}

/** Returns the tick distance that divides the axis into four parts at most. */
function chooseStep(max: number, steps: readonly number[]): number {
  return steps.find((step) => max <= 4 * step) ?? max;
}

function roundUp(max: number, steps: readonly number[]): number {
  const step = chooseStep(max, steps);
  return Math.ceil(max / step) * step;
}

function listTicks(max: number, steps: readonly number[]): number[] {
  const step = chooseStep(max, steps);
  return Array.from({ length: Math.floor(max / step) + 1 }, (_, at) => at * step);
}

/** Uses a single unit, which keeps the axis narrow. */
function formatTick(ms: number): string {
  const units = [
    [DAY_MS, 'd'],
    [3_600_000, 'h'],
    [60_000, 'min'],
    [SECOND_MS, 's'],
  ] as const;
  const [size, name] = units.find(([unit]) => ms >= unit) ?? [1, 'ms'];
  return `${ms / size} ${name}`;
}

/** Shows the date at midnight, and the time otherwise. */
function formatTicks(ticks: readonly number[], timeZone: string | undefined): string[] {
  const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short', timeZone });
  const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone });
  return ticks.map((at) => (clock.format(at) === '00:00' ? day : clock).format(at));
}

/** A canvas understands neither custom properties nor `light-dark()`, so the browser resolves them on an element. */
function resolveColor(element: HTMLElement, token: string, opacity: number): string {
  element.style.color = `color-mix(in srgb, var(${token}) ${opacity * 100}%, transparent)`;
  return getComputedStyle(element).color;
}

/** Calls back when the user or the system changes the theme. Returns a function that unsubscribes. */
function followTheme(onChange: () => void): () => void {
  const system = matchMedia('(prefers-color-scheme: dark)');
  const choice = new MutationObserver(onChange);
  system.addEventListener('change', onChange);
  choice.observe(document.documentElement, { attributeFilter: ['style'] });
  return () => {
    system.removeEventListener('change', onChange);
    choice.disconnect();
  };
}
