import { Summary, type SummaryConfiguration } from '@prometheus-io/client';

/** A summary backed by precomputed values. Observing each request in the library as well would slow the hot path. */
export class PrecomputedSummary extends Summary<string> {
  constructor(about: SummaryConfiguration<string>, readValues: () => Promise<readonly object[]>) {
    super(about);
    const { name, help } = about;
    const get = async () => ({ name, help, type: 'summary', values: await readValues(), aggregator: 'sum' });
    this.get = get as unknown as Summary<string>['get'];
  }
}
