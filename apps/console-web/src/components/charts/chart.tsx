import { Time } from '../text/text.tsx';
import { DataTable } from './data-table.tsx';

interface Props {
  readonly values: readonly number[];
  /** Text alternative for screen readers. */
  readonly text: string;
  /** Name of the counted quantity. */
  readonly name: string;
  /** Start of the first interval, in milliseconds since the epoch. */
  readonly from: number;
  readonly stepMs: number;
}

/** A small column chart of failures that expands to a data table. */
export function Chart(props: Props) {
  const { values, text, name, from, stepMs } = props;
  const table = {
    caption: text,
    head: 'From',
    series: [{ name, values }],
    unit: 'tasks' as const,
    renderInterval: (index: number) => <Time at={from + index * stepMs} />,
  };
  return (
    <DataTable {...table}>
      <summary title="Show data table">
        <Columns {...props} />
      </summary>
    </DataTable>
  );
}

function Columns({ values, text }: Props) {
  const most = Math.max(1, ...values);
  const height = (value: number) => (value === 0 ? 0 : Math.max(2, (value / most) * 23));
  return (
    <svg
      class="columns"
      viewBox={`0 0 ${values.length * 4} 24`}
      preserveAspectRatio="none"
      role="img"
      aria-label={text}
    >
      <rect class="ground" x="0" y="23.5" width={values.length * 4} height="0.5" />
      {values.map((value, at) => (
        <rect key={at} x={at * 4} y={24 - height(value)} width="3" height={height(value)} />
      ))}
    </svg>
  );
}
