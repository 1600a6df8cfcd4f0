import type { BlobReference } from '@reeve/sdk';
import { sizeText } from './format.ts';
import { JsonView } from './json-view.tsx';

interface LargeValueProps {
  readonly taskId: string;
  readonly of: 'payload' | 'result';
  readonly blob: BlobReference;
}

/** Shows the size and the beginning of a value in the blob store. */
export function LargeValue({ taskId, of, blob }: LargeValueProps) {
  return (
    <div class="card">
      <p class="detail">
        {sizeText(blob.bytes)} ·{' '}
        <a
          href={`/api/v1/tasks/${taskId}/value?of=${of}`}
          download={`${taskId}-${of}.json`}
          target="_blank"
          rel="noreferrer"
        >
          Download
        </a>
      </p>
      <JsonView name={`beginning of the ${of}`} value={`${blob.preview}…`} />
    </div>
  );
}
