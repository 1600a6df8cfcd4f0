/** The coordinator's HTTP endpoints: ZooKeeper-compatible admin commands and Prometheus metrics. */
export { serveAdmin } from './admin-server.ts';
export { answerHealth, findHealthProblem } from './health.ts';
export { type HttpAnswer, type HttpService, plain, serveHttp } from './http-service.ts';
export { loadMetrics, serveMetrics } from './metrics-server.ts';
