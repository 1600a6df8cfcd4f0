import type { BlobReference } from '@reeve/sdk';
import { toMaskQuery } from '../../data/revealed.ts';
import { sizeText } from './format.ts';
import { TextBlock } from './text.tsx';

interface LargeValueProps {
  readonly taskId: string;
  /** Absent for a value that cannot be downloaded. */
  readonly of: 'payload' | 'result' | { readonly step: string } | undefined;
  readonly blob: BlobReference;
}

/** Shows the size and the beginning of a value in the blob store. The preview is JSON text already. */
export function LargeValue({ taskId, of, blob }: LargeValueProps) {
  return (
    <div class="card large-value">
      <p class="detail">
        {sizeText(blob.bytes)}
        {of !== undefined && (
          <>
            {' · '}
            <a
              href={`/api/v1/tasks/${taskId}/value?${new URLSearchParams(typeof of === 'string' ? { of } : of)}&${toMaskQuery(taskId)}`}
              download={`${taskId}-${typeof of === 'string' ? of : 'step'}.json`}
              target="_blank"
              rel="noreferrer"
            >
              Download
            </a>
          </>
        )}
      </p>
      <TextBlock text={`${blob.preview}…`} />
    </div>
  );
}
