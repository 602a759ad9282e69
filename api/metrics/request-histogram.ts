import { requestDuration } from "./definitions.ts";

/** `route` is the path template, or "none". */
type RequestLabels = { readonly method: string; readonly route: string; readonly status: number };

/** The upper bounds of the buckets, in seconds: from a cached read to an acquire that waited its minute. */
const bounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 61, Number.POSITIVE_INFINITY];

type Series = { readonly labels: RequestLabels; readonly buckets: { readonly le: number; count: number }[]; sum: number };

/** A metric for prom-client's registry. Its own `Histogram` validates and hashes the labels of every observation, which is slow. */
export class RequestHistogram {
  readonly name = requestDuration.name;
  readonly #seriesByRoute = new Map<string, Series[]>();

  observe({ method, route, status }: RequestLabels, seconds: number): void {
    const known = this.#seriesByRoute.get(route) ?? [];
    let series = known.find(({ labels }) => labels.status === status && labels.method === method);
    if (series === undefined) {
      series = { labels: { method, route, status }, buckets: bounds.map((le) => ({ le, count: 0 })), sum: 0 };
      this.#seriesByRoute.set(route, [...known, series]);
    }
    series.sum += seconds;
    for (const bucket of series.buckets) if (seconds <= bucket.le) bucket.count += 1;
  }

  get(): object {
    const values = [...this.#seriesByRoute.values()].flat().flatMap(({ labels, buckets, sum }) => [
      ...buckets.map(({ le, count }) => ({
        metricName: `${this.name}_bucket`,
        labels: { le: Number.isFinite(le) ? le : "+Inf", ...labels },
        value: count,
      })),
      { metricName: `${this.name}_sum`, labels, value: sum },
      { metricName: `${this.name}_count`, labels, value: buckets.at(-1)?.count },
    ]);
    return { ...requestDuration, type: "histogram", values };
  }
}
