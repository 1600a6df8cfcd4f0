import type { TaskPage, Workflows } from '@reeve/console/answers';
import type { TaskReport, WorkerSummary } from '@reeve/sdk';
import { NOTICE_QUEUE } from '@reeve/tasks/queue-name';
import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { OptionFields } from '../components/dialogs/option-fields.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Tabs } from '../components/layout/tabs.tsx';
import { useWorkers } from '../components/tables/worker-table.tsx';
import { Copyable, Empty } from '../components/text/text.tsx';
import { address, navigate, toQuery } from '../data/address.ts';
import { fetchPayload, RequestError, request } from '../data/api.ts';
import { findLimit, may } from '../data/session.ts';
import { useStore } from '../data/store.ts';
import {
  checkJson,
  encodeOption,
  type FieldSchema,
  joinMembers,
  listOptionFields,
  type OptionField,
} from '../data/submit-fields.ts';
import { useQuery } from '../data/use-query.ts';

const EXAMPLE_WORKFLOW = `{
  "version": 3,
  "steps": {
    "first": { "task": { "handler": "…", "payload": { "$from": "input" } } },
    "second": { "task": { "handler": "…" }, "after": "first" }
  }
}`;

type Member = readonly [name: string, json: string];

/** Submits a task or a workflow. The option fields derive from the API's request schemas. */
export function SubmitPage() {
  const { query } = useStore(address);
  const api = useQuery<{ readonly components: { readonly schemas: Record<string, FieldSchema> } }>(
    '/openapi.json',
    'once',
  );
  const workers = useWorkers();
  const workflow = query.get('workflow');
  const schemas = api.is === 'ready' ? api.data.components.schemas : undefined;
  const schema = schemas?.[workflow === null ? 'HandlerTaskRequest' : 'WorkflowRequest'];
  const tabs = [
    { href: '/submit', label: 'Task', isCurrent: workflow === null },
    { href: '/submit?workflow=', label: 'Workflow', isCurrent: workflow !== null },
  ];
  const isLoaded = workers.is !== 'pending' || !may('read');
  const known = workers.is === 'ready' ? workers.data.workers : undefined;
  const props = schema && isLoaded && { query, fields: listOptionFields(schema), workers: known };
  const Form = workflow === null ? TaskForm : WorkflowForm;
  return (
    <>
      <PageHeader title={workflow === null ? 'Submit a task' : 'Submit a workflow'} parents={[['/tasks', 'Tasks']]} />
      <Tabs label="Kind of task" tabs={tabs} />
      {api.is !== 'ready' && <Pending of={api} />}
      {props && <Form key={String(query)} {...props} />}
    </>
  );
}

interface FormProps {
  readonly query: URLSearchParams;
  readonly fields: readonly OptionField[];
  /** Unknown to a user who reads only some queues. */
  readonly workers: readonly WorkerSummary[] | undefined;
}

function TaskForm({ query, fields, workers }: FormProps) {
  const records = (workers ?? []).flatMap(({ record }) => (record && may('submit', record.queues) ? record : []));
  const offered = records.filter(({ queues }) => !queues.includes(NOTICE_QUEUE)).flatMap(({ handlers }) => handlers);
  const [handler, setHandler] = useState(query.get('handler') ?? '');
  const [payload, setPayload] = useState('');
  const handlers = [...new Set([handler, ...offered])].filter(Boolean).sort();
  if (workers !== undefined && handlers.length === 0) {
    return (
      <Empty title="No worker offers a handler">
        <Copyable text="reeve worker --handlers handlers.ts" />
      </Empty>
    );
  }
  const queues = records.filter((one) => handler === '' || one.handlers.includes(handler)).flatMap((one) => one.queues);
  const readMembers = (): readonly Member[] => [
    ['handler', JSON.stringify(handler.trim())],
    ...readJson('payload', 'Payload', payload),
  ];
  return (
    <SubmitForm path="/tasks" verb="Submit task" fields={fields} readMembers={readMembers}>
      <div class="field-grid">
        <label class="field" for="handler">
          Handler
          {workers === undefined ? (
            <input
              id="handler"
              required
              autocomplete="off"
              value={handler}
              onInput={({ currentTarget }) => setHandler(currentTarget.value)}
            />
          ) : (
            <select
              id="handler"
              required
              value={handler}
              onChange={({ currentTarget }) => setHandler(currentTarget.value)}
            >
              <option value="">Choose a handler</option>
              {handlers.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          )}
        </label>
        <QueueField initial={query.get('queue')} served={workers && queues} />
      </div>
      <JsonField label="Payload (JSON)" rows={8} value={payload} onInput={setPayload} placeholder='{"name": "Ada"}' />
      <CopyLatest
        handler={handler}
        label="Copy from the latest task"
        onLoad={(value) => setPayload(formatJson(value))}
      />
    </SubmitForm>
  );
}

function WorkflowForm({ query, fields, workers }: FormProps) {
  const read = useQuery<Workflows>('/workflows', 'once');
  const known = read.is === 'ready' ? read.data.workflows : [];
  const [name, setName] = useState(query.get('workflow') ?? '');
  const [[definition, input], setTexts] = useState<readonly [string, string]>(['', '']);
  const readMembers = (): readonly Member[] => {
    if (!definition.trim().startsWith('{')) {
      const detail = 'The definition must be a JSON object with "steps". Submit YAML with: reeve workflows submit FILE';
      throw new RequestError({ detail });
    }
    return [
      ['name', JSON.stringify(name.trim())],
      ...readJson('workflow', 'Definition', definition),
      ...readJson('input', 'Input', input),
    ];
  };
  const copy = (payload: unknown) => {
    const latest = payload as { readonly workflow?: unknown; readonly input?: unknown };
    setTexts([formatJson(latest.workflow), formatJson(latest.input)]);
  };
  return (
    <SubmitForm path="/workflows" verb="Submit workflow" fields={fields} readMembers={readMembers}>
      <div class="field-grid">
        <label class="field">
          Name
          <input
            required
            list="workflows"
            autocomplete="off"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        <QueueField
          initial={query.get('queue')}
          served={workers?.flatMap(({ record }) => (record?.workflows ? record.queues : []))}
        />
      </div>
      <Suggestions id="workflows" names={known.map((one) => one.name)} />
      <JsonField
        label="Definition (JSON)"
        rows={12}
        value={definition}
        onInput={(text) => setTexts([text, input])}
        placeholder={EXAMPLE_WORKFLOW}
      />
      <JsonField label="Input (JSON)" rows={3} value={input} onInput={(text) => setTexts([definition, text])} />
      <CopyLatest handler={name.trim() && `workflow:${name.trim()}`} label="Copy from the latest run" onLoad={copy} />
    </SubmitForm>
  );
}

function readJson(name: string, label: string, text: string): readonly Member[] {
  return text.trim() === '' ? [] : [[name, checkJson(label, text)]];
}

function formatJson(value: unknown): string {
  return value === undefined ? '' : JSON.stringify(value, null, 2);
}

interface SubmitFormProps {
  readonly path: string;
  readonly verb: string;
  readonly fields: readonly OptionField[];
  /** Returns the members of the request other than options. @throws RequestError */
  readonly readMembers: () => readonly Member[];
  readonly children: ComponentChildren;
}

/** Submits the request and opens the new task. */
function SubmitForm({ path, verb, fields, readMembers, children }: SubmitFormProps) {
  const [errorText, setErrorText] = useState('');
  // Sending the same body again reuses its idempotency key, so neither a double click nor a retry submits twice.
  const last = useRef({ body: '', key: '' });
  const send = async (form: FormData) => {
    const options = fields.flatMap((field): readonly Member[] => {
      const text = String(form.get(field.name) ?? '');
      return text.trim() === '' ? [] : [[field.name, encodeOption(field, text)]];
    });
    const body = joinMembers([...readMembers(), ...options]);
    if (body !== last.current.body) last.current = { body, key: createTaskId() };
    const headers = { 'content-type': 'application/json', 'idempotency-key': last.current.key };
    const { taskId } = await request<{ readonly taskId: string }>(path, { method: 'POST', headers, body });
    if (location.pathname === '/submit') navigate(`/tasks/${taskId}`);
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setErrorText('');
    send(new FormData(event.currentTarget as HTMLFormElement)).catch((error: RequestError) =>
      setErrorText([error.message, error.problem?.advice].filter(Boolean).join(' ')),
    );
  };
  return (
    <form class="card submit-form" onSubmit={submit}>
      {children}
      <h2>Options</h2>
      <OptionFields fields={fields} />
      <p class="error-text message" role="alert">
        {errorText}
      </p>
      <div class="actions">
        <button type="submit" class="primary">
          {verb}
        </button>
      </div>
    </form>
  );
}

/** Builds a UUIDv7, the only kind of idempotency key that goes with every option. */
function createTaskId(): string {
  const random = Array.from(crypto.getRandomValues(new Uint8Array(18)), (byte) => (byte % 16).toString(16)).join('');
  const digits = `${Date.now().toString(16).padStart(12, '0')}7${random.slice(0, 3)}8${random.slice(3)}`;
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

interface QueueFieldProps {
  readonly initial: string | null;
  readonly served: readonly string[] | undefined;
}

/** Proposes a queue whose workers can run the task, until the user chooses one. */
function QueueField({ initial, served }: QueueFieldProps) {
  const [typed, setTyped] = useState(initial === null || may('submit', [initial]) ? initial : null);
  const limit = findLimit('submit');
  const queues = [...new Set(served)].filter((queue) => queue !== NOTICE_QUEUE && may('submit', [queue])).sort();
  const value = typed ?? (queues.includes('default') ? 'default' : (queues[0] ?? limit?.[0] ?? 'default'));
  const isUnserved = served !== undefined && !queues.includes(value.trim() || 'default');
  const field = { id: 'option-queue', name: 'queue', value };
  return (
    <div class="field">
      <label for="option-queue">Queue</label>
      {limit === undefined ? (
        <input
          {...field}
          list="queues"
          autocomplete="off"
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
      ) : (
        <select {...field} onChange={({ currentTarget }) => setTyped(currentTarget.value)}>
          {limit.map((queue) => (
            <option key={queue}>{queue}</option>
          ))}
        </select>
      )}
      <span class="detail" role="status">
        {isUnserved && 'No worker can run the task in this queue, so it will wait.'}
      </span>
      <Suggestions id="queues" names={queues} />
    </div>
  );
}

function Suggestions({ id, names }: { readonly id: string; readonly names: readonly string[] }) {
  return (
    <datalist id={id}>
      {names.map((name) => (
        <option key={name} value={name} />
      ))}
    </datalist>
  );
}

interface JsonFieldProps {
  readonly label: string;
  readonly rows: number;
  readonly value: string;
  readonly placeholder?: string;
  readonly onInput: (text: string) => void;
}

function JsonField({ label, onInput, ...rest }: JsonFieldProps) {
  return (
    <label class="field">
      {label}
      <textarea {...rest} spellcheck={false} onInput={({ currentTarget }) => onInput(currentTarget.value)} />
    </label>
  );
}

interface CopyProps {
  readonly handler: string;
  readonly label: string;
  readonly onLoad: (payload: unknown) => void;
}

/** Loads the payload of a handler's newest task. Renders nothing when there is none to show. */
function CopyLatest({ handler, label, onLoad }: CopyProps) {
  const isPossible = may('payloads', 'any') && handler !== '';
  const read = useQuery<TaskPage>(
    isPossible ? `/tasks?${toQuery({ handler, queue: findLimit('payloads') ?? [] })}&limit=1` : undefined,
  );
  const [latest] = read.is === 'ready' ? read.data.tasks : [];
  const [errorText, setErrorText] = useState('');
  if (latest === undefined) return null;
  const load = async () => {
    const { work } = (await request<TaskReport>(`/tasks/${latest.taskId}?masked=true`)).spec;
    if (work.kind === 'handler') onLoad(work.payloadBlob ? await fetchPayload(latest.taskId) : work.payload);
    setErrorText('');
  };
  return (
    <p class="row-actions">
      <button
        type="button"
        class="secondary"
        onClick={() => load().catch((error: Error) => setErrorText(error.message))}
      >
        {label}
      </button>
      {errorText && <span class="error-text">{errorText}</span>}
    </p>
  );
}
