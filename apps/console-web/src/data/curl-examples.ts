/*
 * The examples of the API page. Each is a script that runs as copied: it creates what its request needs under the name
 * `reeve-example`, and then removes or cancels it. No worker serves the queue or the handler of that name.
 */

/** A request, such as `GET /tasks/$ID`. */
type Step = readonly [request: string, body?: object | undefined, options?: StepOptions];

interface StepOptions {
  /** Stores a field of the response in a shell variable. */
  readonly save?: readonly [variable: string, field: string];
  /** The variable with the credentials. Default: KEY. */
  readonly as?: string;
}

export const EXAMPLE_NAME = 'reeve-example';
const NAME = EXAMPLE_NAME;
const PERSON = `/people/${NAME}@example.com`;
const TASK = { handler: NAME, queue: NAME, payload: { to: 'ada@example.com' }, delayMs: 3_600_000 };
const WORKFLOW = {
  name: NAME,
  queue: NAME,
  workflow: { version: 3, steps: { first: { task: { handler: NAME, queue: NAME } } } },
  delayMs: 3_600_000,
};

const SAVE_ID: StepOptions = { save: ['ID', 'taskId'] };
const SUBMIT: Step = ['POST /tasks', TASK, SAVE_ID];
const SUBMIT_WORKFLOW: Step = ['POST /workflows', WORKFLOW, SAVE_ID];
const CANCEL: Step = ['POST /tasks/$ID/cancel', { reason: 'Only an example' }];
const FINISH: readonly Step[] = [CANCEL, ['GET /tasks/$ID?waitMs=10000']];
const PUT_SCHEDULE: Step = [`PUT /schedules/${NAME}`, { cron: '0 0 29 2 *', task: { handler: NAME, queue: NAME } }];
const DELETE_SCHEDULE: Step = [`DELETE /schedules/${NAME}`];
const CREATE_KEY: Step = ['POST /tokens', { name: NAME, may: ['read'], queues: [NAME], expiresInMs: 60_000 }];
const REVOKE_KEY: Step = [`DELETE /tokens/${NAME}`];
const GRANT = { signals: ['approve'], cancel: true };
const CREATE_TOKEN: Step = ['POST /tasks/$ID/tokens', GRANT, { save: ['TOKEN', 'token'] }];
const AS_TOKEN: StepOptions = { as: 'TOKEN' };

const onTask = (...steps: readonly Step[]): readonly Step[] => [SUBMIT, ...steps, CANCEL];
const onSchedule = (...steps: readonly Step[]): readonly Step[] => [PUT_SCHEDULE, ...steps, DELETE_SCHEDULE];
const setAndReset = (path: string, field: string, value: unknown): readonly Step[] => [
  [`PATCH ${path}`, { [field]: value }],
  [`PATCH ${path}`, { [field]: false }],
];

const RATE: readonly Step[] = [[`PUT /rates/queue/${NAME}`, { rate: '10/s' }], [`DELETE /rates/queue/${NAME}`]];
const SET_BREAKER: Step = [`PUT /breakers/handler/${NAME}`, { failures: 5 }];
const REMOVE_BREAKER: Step = [`DELETE /breakers/handler/${NAME}`];
const PAUSE = onSchedule(
  [`POST /schedules/${NAME}/pause`, { reason: 'Holiday' }],
  [`POST /schedules/${NAME}/resume`, {}],
);
const REMOVAL: readonly Step[] = [
  [`POST ${PERSON}/remove`, {}],
  [`POST ${PERSON}/readmit`, {}],
];

/** By operation id. */
const EXAMPLES: Readonly<Record<string, readonly Step[]>> = {
  getSchedule: onSchedule([`GET /schedules/${NAME}`]),
  putSchedule: onSchedule(),
  deleteSchedule: onSchedule(),
  getNextRuns: onSchedule([`GET /schedules/${NAME}/next?count=3`]),
  runSchedule: onSchedule([`POST /schedules/${NAME}/run`, {}, SAVE_ID], CANCEL),
  backfillSchedule: onSchedule([
    `POST /schedules/${NAME}/backfill`,
    { from: '2024-02-01', until: '2024-03-01', dryRun: true },
  ]),
  pauseSchedule: PAUSE,
  resumeSchedule: PAUSE,
  listQueueTenants: [[`GET /queues/${NAME}/tenants`]],
  countQueueTasks: [[`GET /queues/${NAME}/counts`]],
  updateQueue: setAndReset(`/queues/${NAME}`, 'limit', 5),
  updateConcurrencyKey: setAndReset(`/keys/${NAME}`, 'limit', 5),
  updateHandler: setAndReset(`/handlers/${NAME}`, 'paused', { reason: 'Bad release' }),
  updateWeight: setAndReset(`/weights/${NAME}`, 'weight', 2),
  updateHost: [[`PATCH /hosts/${NAME}`, { drain: false }]],
  setRateLimit: RATE,
  removeRateLimit: RATE,
  setBreaker: [SET_BREAKER, REMOVE_BREAKER],
  removeBreaker: [SET_BREAKER, REMOVE_BREAKER],
  closeBreaker: [SET_BREAKER, [`POST /breakers/handler/${NAME}/close`, {}], REMOVE_BREAKER],
  removeSubscription: [[`DELETE /subscriptions/${NAME}/${NAME}`]],
  listTasks: [['GET /tasks?state=failed&limit=10']],
  submitTask: onTask(),
  submitTasks: [['POST /tasks/batch', { tasks: [TASK], dryRun: true }]],
  putTask: [SUBMIT, ['PUT /tasks/$ID', TASK], CANCEL],
  getTask: onTask(['GET /tasks/$ID']),
  findTask: [
    ['POST /tasks', { ...TASK, unique: 'order-42' }, SAVE_ID],
    [`GET /tasks/find?handler=${NAME}&unique=order-42`],
    CANCEL,
  ],
  getTaskValue: onTask(['GET /tasks/$ID/value?of=payload']),
  previewTasks: onTask(['GET /tasks/previews?id=$ID']),
  listChildren: onTask(['GET /tasks/$ID/children']),
  listTaskSteps: onTask(['GET /tasks/$ID/steps']),
  getTaskLogs: onTask(['GET /tasks/$ID/logs']),
  streamTask: [SUBMIT, CANCEL, ['GET /tasks/$ID/stream']],
  cancelTask: onTask(),
  deleteTask: [SUBMIT, ...FINISH, ['DELETE /tasks/$ID']],
  startTask: onTask(['POST /tasks/$ID/start', {}]),
  retryTask: [SUBMIT, ...FINISH, ['POST /tasks/$ID/retry', { dryRun: true }]],
  signalTask: onTask(['POST /tasks/$ID/signals/approve', { payload: true }]),
  changeTasks: [['POST /tasks/change', { do: 'retry', filter: { state: 'failed', queue: NAME }, dryRun: true }]],
  createTaskToken: onTask(['POST /tasks/$ID/tokens', GRANT]),
  streamTokenTask: [...onTask(CREATE_TOKEN), ['GET /browser/stream', undefined, AS_TOKEN]],
  signalTokenTask: onTask(CREATE_TOKEN, ['POST /browser/signals/approve', { payload: true }, AS_TOKEN]),
  cancelTokenTask: [SUBMIT, CREATE_TOKEN, ['POST /browser/cancel', {}, AS_TOKEN]],
  submitWorkflow: [SUBMIT_WORKFLOW, CANCEL],
  getWorkflow: [SUBMIT_WORKFLOW, ['GET /workflows/$ID'], CANCEL],
  retryWorkflow: [SUBMIT_WORKFLOW, ...FINISH, ['POST /workflows/$ID/retry', { dryRun: true }]],
  createToken: [CREATE_KEY, REVOKE_KEY],
  revokeToken: [CREATE_KEY, REVOKE_KEY],
  handOverToken: [CREATE_KEY, [`PATCH /tokens/${NAME}`, { owner: `${NAME}@example.com` }], REVOKE_KEY],
  getPerson: [[`GET ${PERSON}`]],
  signOutPerson: [[`POST ${PERSON}/sign-out`, {}]],
  removePerson: REMOVAL,
  readmitPerson: REMOVAL,
};

/**
 * Returns the example of an operation such as `GET /queues`. An operation that needs a real fleet, worker, subscriber or
 * browser has none, because it could not both succeed and be harmless.
 */
export function buildExample(origin: string, request: string, operationId: string): string | undefined {
  const steps = EXAMPLES[operationId] ?? (/^GET [^{]*$/.test(request) ? [[request] as const] : undefined);
  return steps?.map((step) => toCommand(origin, step)).join('\n');
}

function toCommand(origin: string, [request, body, { save, as = 'KEY' } = {}]: Step): string {
  const [method, path] = request.split(' ');
  const verb = method === 'GET' || method === 'POST' ? '' : ` -X ${method}`;
  const json = body === undefined ? '' : ` --json '${JSON.stringify(body)}'`;
  const curl = `curl -sSN -H "Authorization: Bearer $${as}"${verb} "${origin}/api/v1${path}"${json}`;
  return save === undefined ? curl : `${save[0]}=$(${curl} | sed -E 's/.*"${save[1]}":"([^"]+)".*/\\1/')`;
}
