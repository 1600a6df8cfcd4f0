import type { ComponentChildren } from 'preact';

/** A labelled value. `wide` gives a long value two columns. */
export type Fact = readonly [label: string, value: ComponentChildren, width?: 'wide'];

/** Labelled values in aligned columns. Facts whose value is `undefined` are left out. */
export function Facts({ of }: { readonly of: readonly Fact[] }) {
  return (
    <dl class="facts">
      {of
        .filter(([, value]) => value !== undefined)
        .map(([label, value, width]) => (
          <div key={label} class={width}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function FactCard({ of }: { readonly of: readonly Fact[] }) {
  return (
    <div class="card">
      <Facts of={of} />
    </div>
  );
}
