import { Gauge, type Registry } from '@prometheus-io/client';

interface GaugeName {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly string[];
}

/** A value without labels, or values by their labels. An undefined value is not exported. */
type Samples = number | undefined | readonly (readonly [Record<string, string>, number | undefined])[];

/** Returns a function that defines gauges over a state that is read at each scrape. They share one read. */
export function scrapedGauges<State>(
  registry: Registry,
  read: () => Promise<State>,
): (name: GaugeName, sample: (state: State) => Samples) => void {
  let reading: Promise<State> | undefined;
  return (name, sample) => {
    new Gauge({
      ...name,
      registers: [registry],
      async collect() {
        reading ??= read().finally(() => {
          reading = undefined;
        });
        const samples = sample(await reading);
        if (typeof samples === 'number') return this.set(samples);
        if (samples === undefined) return this.remove();
        this.reset();
        for (const [labels, value] of samples) if (value !== undefined) this.set(labels, value);
      },
    });
  };
}
