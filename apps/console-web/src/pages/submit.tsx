import type { TaskPage, Workflows } from '@reeve/console/answers';
import type { TaskReport, WorkerSummary } from '@reeve/sdk';
import { NOTICE_QUEUE } from '@reeve/tasks/queue-name';
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { ActionForm } from '../components/actions/action-form.tsx';
import { Button, CodeField, Field, type Fields, Select, SelectField } from '../components/controls.tsx';
import { OptionFields } from '../components/dialogs/option-fields.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Tabs } from '../components/layout/tabs.tsx';
import { useWorkers } from '../components/tables/worker-table.tsx';
import { Copyable } from '../components/text/text.tsx';
import { address, navigate, toQuery } from '../data/address.ts';
import { fetchPayload, RequestError, request } from '../data/api.ts';
import { submitTask, submitWorkflow } from '../data/changes.ts';
import { formatJson, parseJson } from '../data/parse-json.ts';
import { findLimit, may } from '../data/session.ts';
import { useStore } from '../data/store.ts';
import { type FieldSchema, listOptionFields, type OptionField, parseOption } from '../data/submit-fields.ts';
import { useQuery } from '../data/use-query.ts';

const EXAMPLE_WORKFLOW = `{
  "version": 3,
  "steps": {
    "first": { "task": { "handler": "…", "payload": { "$from": "input" } } },
    "second": { "task": { "handler": "…" }, "after": "first" }
  }
}`;

/** The forms, by the query parameter that opens them. */
const KINDS = {
  handler: { label: 'Task', noun: 'task', schema: 'HandlerTaskRequest', Form: TaskForm },
  command: { label: 'Command', noun: 'command', schema: 'CommandTaskRequest', Form: CommandForm },
  workflow: { label: 'Workflow', noun: 'workflow', schema: 'WorkflowRequest', Form: WorkflowForm },
} as const;
type Kind = keyof typeof KINDS;

/** Submits a task, a command or a workflow. The option fields derive from the API's request schemas. */
export function SubmitPage() {
  const { query } = useStore(address);
  const api = useQuery<{ readonly components: { readonly schemas: Record<string, FieldSchema> } }>(
    '/openapi.json',
    'once',
  );
  const workers = useWorkers();
  const isLoaded = workers.is !== 'pending' || !may('read');
  const known = workers.is === 'ready' ? workers.data.workers : undefined;
  const kinds = (Object.keys(KINDS) as Kind[]).filter((one) => one !== 'command' || may('commands', 'any'));
  // Decided once, so that a worker which connects later does not replace the form.
  const fallback = useMemo(
    () => (known && listHandlers(known).length === 0 && kinds.includes('command') ? 'command' : 'handler'),
    [isLoaded],
  );
  const kind = kinds.find((one) => query.has(one)) ?? fallback;
  const { noun, schema: name, Form } = KINDS[kind];
  const schema = api.is === 'ready' ? api.data.components.schemas[name] : undefined;
  const tabs = kinds.map((one) => ({ href: `/submit?${one}=`, label: KINDS[one].label, isCurrent: one === kind }));
  return (
    <>
      <PageHeader title={`Submit a ${noun}`} parents={[['/tasks', 'Tasks']]} />
      <Tabs label="Kind of task" tabs={tabs} />
      {api.is !== 'ready' && <Pending of={api} />}
      {schema && isLoaded && (
        <Form key={String(query)} query={query} fields={listOptionFields(schema)} workers={known} />
      )}
    </>
  );
}

/** Lists the records of the workers to which the user may submit. */
function listRecords(workers: readonly WorkerSummary[] = []) {
  return workers.flatMap(({ record }) =>
    record && may('submit', record.queues) && !record.queues.includes(NOTICE_QUEUE) ? record : [],
  );
}

function listHandlers(workers: readonly WorkerSummary[] | undefined): readonly string[] {
  return listRecords(workers).flatMap(({ handlers }) => handlers);
}

interface FormProps {
  readonly query: URLSearchParams;
  readonly fields: readonly OptionField[];
  /** Unknown to a user who reads only some queues. */
  readonly workers: readonly WorkerSummary[] | undefined;
}

function TaskForm({ query, fields, workers }: FormProps) {
  const offered = listHandlers(workers);
  const [handler, setHandler] = useState(query.get('handler') ?? '');
  const [payload, setPayload] = useState('');
  const handlers = [...new Set([handler, ...offered])].filter(Boolean).sort();
  const queues = listRecords(workers)
    .filter((one) => handler === '' || one.handlers.includes(handler))
    .flatMap((one) => one.queues);
  const readWork = () => ({ handler: handler.trim(), payload: parseJson('Payload', payload) });
  return (
    <SubmitForm verb="Submit task" fields={fields} submit={submitTask} readWork={readWork}>
      {workers !== undefined && offered.length === 0 && (
        <p class="detail">
          No worker offers a handler. Start one with <Copyable text="reeve worker --handlers handlers.ts" />
        </p>
      )}
      <div class="field-grid">
        {offered.length === 0 ? (
          <Field label="Handler" required value={handler} onText={setHandler} />
        ) : (
          <SelectField
            look="field"
            label="Handler"
            required
            options={[['', 'Choose a handler'], ...handlers]}
            value={handler}
            onChoose={setHandler}
          />
        )}
        <QueueField initial={query.get('queue')} served={workers && queues} />
      </div>
      <CodeField label="Payload (JSON)" rows={8} value={payload} onText={setPayload} placeholder='{"name": "Ada"}' />
      <CopyLatest
        handler={handler}
        label="Copy from the latest task"
        onLoad={(value) => setPayload(formatJson(value))}
      />
    </SubmitForm>
  );
}

function CommandForm({ query, fields, workers }: FormProps) {
  const readWork = ({ text, optional }: Fields) => ({ shell: text('shell'), cwd: optional('cwd') });
  return (
    <SubmitForm verb="Submit command" fields={fields} submit={submitTask} readWork={readWork}>
      <CodeField label="Shell command" name="shell" required rows={3} placeholder="echo hello" />
      <div class="field-grid">
        <Field label="Working directory on the worker (optional)" name="cwd" spellcheck={false} />
        <QueueField
          initial={query.get('queue')}
          served={workers && listRecords(workers).flatMap((one) => (one.runs.includes('commands') ? one.queues : []))}
        />
      </div>
    </SubmitForm>
  );
}

function WorkflowForm({ query, fields, workers }: FormProps) {
  const read = useQuery<Workflows>('/workflows', 'once');
  const known = read.is === 'ready' ? read.data.workflows : [];
  const [name, setName] = useState(query.get('workflow') ?? '');
  const [[definition, input], setTexts] = useState<readonly [string, string]>(['', '']);
  const readWork = () => {
    if (!definition.trim().startsWith('{')) {
      const detail = 'The definition must be a JSON object with "steps". Submit YAML with: reeve workflows submit FILE';
      throw new RequestError({ detail });
    }
    return { name: name.trim(), workflow: parseJson('Definition', definition), input: parseJson('Input', input) };
  };
  const copy = (payload: unknown) => {
    const latest = payload as { readonly workflow?: unknown; readonly input?: unknown };
    setTexts([formatJson(latest.workflow), formatJson(latest.input)]);
  };
  return (
    <SubmitForm verb="Submit workflow" fields={fields} submit={submitWorkflow} readWork={readWork}>
      <div class="field-grid">
        <Field label="Name" required list="workflows" value={name} onText={setName} />
        <QueueField
          initial={query.get('queue')}
          served={workers?.flatMap(({ record }) => (record?.workflows ? record.queues : []))}
        />
      </div>
      <Suggestions id="workflows" names={known.map((one) => one.name)} />
      <CodeField
        label="Definition (JSON)"
        rows={12}
        value={definition}
        onText={(text) => setTexts([text, input])}
        placeholder={EXAMPLE_WORKFLOW}
      />
      <CodeField label="Input (JSON)" rows={3} value={input} onText={(text) => setTexts([definition, text])} />
      <CopyLatest handler={name.trim() && `workflow:${name.trim()}`} label="Copy from the latest run" onLoad={copy} />
    </SubmitForm>
  );
}

interface SubmitFormProps {
  readonly verb: string;
  readonly fields: readonly OptionField[];
  readonly submit: typeof submitTask;
  /** Returns the members of the request other than options. @throws RequestError */
  readonly readWork: (form: Fields) => object;
  readonly children: ComponentChildren;
}

/** Submits the request and opens the new task. */
function SubmitForm({ verb, fields, submit, readWork, children }: SubmitFormProps) {
  const change = (form: Fields) => {
    const given = fields.filter(({ name }) => form.text(name) !== '');
    const options = given.map((field) => [field.name, parseOption(field, form.text(field.name))]);
    return submit({ ...readWork(form), ...Object.fromEntries(options) });
  };
  return (
    <ActionForm
      class="card submit-form"
      verb={verb}
      change={change}
      onDone={({ taskId }) => navigate(`/tasks/${taskId}`)}
    >
      {children}
      <h2>Options</h2>
      <OptionFields fields={fields} />
    </ActionForm>
  );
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
        <Select {...field} options={limit} onChoose={setTyped} />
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
      <Button onClick={() => load().catch((error: Error) => setErrorText(error.message))}>{label}</Button>
      {errorText && <span class="error-text">{errorText}</span>}
    </p>
  );
}
