import { formatExactDuration } from '@reeve/base/units';
import type { ScheduleReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { RequestError } from '../../data/api.ts';
import { putSchedule } from '../../data/changes.ts';
import { formatJson, parseJson, parseJsonObject } from '../../data/parse-json.ts';
import { toScheduleRequest } from '../../data/schedule-request.ts';
import { may } from '../../data/session.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../controls.tsx';
import { Checkbox, SelectField } from '../controls.tsx';

export const OVERLAP_TEXTS = {
  skip: 'Skip the run',
  wait: 'Wait',
  replace: 'Replace the old run',
  allow: 'Run both',
} as const;

/** The members of a request that have a field of their own. */
interface Definition {
  readonly cron?: readonly string[];
  readonly everyMs?: number;
  readonly timeZone?: string;
  readonly overlap?: string;
  readonly task: {
    readonly handler?: string;
    readonly payload?: unknown;
    readonly shell?: string;
    readonly queue?: string;
  };
}

interface Props {
  /** The schedule to edit. */
  readonly schedule?: ScheduleReport & { readonly revision?: string };
}

/** Creates or edits a schedule. */
export function ScheduleDialog({ schedule }: Props) {
  const revision = schedule?.revision ?? null;
  const definition = (
    schedule
      ? toScheduleRequest(schedule)
      : { timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone, task: { handler: '' } }
  ) as Definition;
  const { cron, everyMs, timeZone, overlap = 'skip', task, ...settings } = definition;
  const { handler, payload, shell, queue, ...options } = task;
  const [isCommand, setCommand] = useState(handler === undefined);
  const change = (form: Fields) =>
    putSchedule(schedule?.name ?? form.text('name'), merge(readRequest(form), { revision }));
  return (
    <ActionDialog title={schedule ? `Edit schedule ${schedule.name}` : 'Create a schedule'} verb="Save" change={change}>
      {schedule?.source && <p class="detail">This schedule is applied from {schedule.source}. Change it there too.</p>}
      {schedule === undefined && <ScheduleField name="name" label="Name" example="nightly" isRequired />}
      <ScheduleField
        name="cron"
        label="Cron expressions, one per line"
        example="30 2 * * *"
        rows={2}
        value={cron?.join('\n')}
      />
      <div class="field-grid">
        <ScheduleField
          name="every"
          label="Or an interval"
          example="10m"
          value={everyMs && formatExactDuration(everyMs)}
        />
        <ScheduleField name="timeZone" label="Time zone" example="UTC" value={timeZone} />
        <SelectField
          look="field"
          label="On overlap"
          name="overlap"
          options={Object.entries(OVERLAP_TEXTS)}
          initial={overlap}
        />
        <ScheduleField name="queue" label="Queue" example="default" value={queue} />
      </div>
      {may('commands', 'any') && (
        <Checkbox checked={isCommand} onToggle={setCommand}>
          Run a command instead of a handler
        </Checkbox>
      )}
      {isCommand && <ScheduleField name="shell" label="Shell command" example="./report.sh" rows={2} value={shell} />}
      {!isCommand && <ScheduleField name="handler" label="Handler" example="report" value={handler} isRequired />}
      {!isCommand && (
        <ScheduleField
          name="payload"
          label="Payload (JSON, optional)"
          example='{"name": "Ada"}'
          rows={3}
          value={formatJson(payload ?? undefined)}
        />
      )}
      {schedule && 'masked' in schedule && <p class="detail">Replace each masked value.</p>}
      <details open={schedule !== undefined}>
        <summary>More options</summary>
        <ScheduleField
          name="options"
          label="Task options (JSON)"
          example='{"retries": 3, "timeout": "5m"}'
          rows={3}
          value={schedule && formatJson(options)}
        />
        <ScheduleField
          name="settings"
          label="Schedule options (JSON)"
          example='{"until": "2030-01-01", "pauseAfterFailures": 3}'
          rows={3}
          value={schedule && formatJson(settings)}
        />
      </details>
    </ActionDialog>
  );
}

/** The server checks the values. @throws RequestError */
function readRequest({ text, optional }: Fields): object {
  const work = {
    handler: optional('handler'),
    payload: parseJson('The payload', text('payload')),
    shell: optional('shell'),
  };
  return merge(parseJsonObject('"Schedule options"', text('settings')), {
    cron: optional('cron')?.split(/\s*\n\s*/),
    every: optional('every'),
    timeZone: optional('timeZone'),
    overlap: text('overlap'),
    task: merge(parseJsonObject('"Task options"', text('options')), { ...work, queue: optional('queue') }),
  });
}

/** @throws RequestError for an option that has a field of its own */
function merge(options: object, fields: object): object {
  const twice = Object.keys(fields).find((name) => name in options);
  if (twice === undefined) return { ...options, ...fields };
  throw new RequestError({ detail: `"${twice}" has its own field. Remove it from the JSON options.` });
}

interface FieldProps {
  readonly name: string;
  readonly label: string;
  readonly example: string;
  readonly value?: string | 0 | undefined;
  readonly rows?: number;
  readonly isRequired?: boolean;
}

function ScheduleField({ name, label, example, value, rows, isRequired = false }: FieldProps) {
  const field = {
    name,
    id: `schedule-${name}`,
    placeholder: example,
    defaultValue: value || '',
    required: isRequired,
    spellcheck: false,
  };
  return (
    <div class="field">
      <label for={field.id}>{label}</label>
      {rows === undefined ? <input {...field} autocomplete="off" /> : <textarea {...field} rows={rows} />}
    </div>
  );
}
