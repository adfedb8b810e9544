import { useEffect, useRef } from 'preact/hooks';
import { Notice } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { outbox } from '../../state/outbox.ts';
import { useCall } from '../../state/use-call.ts';
import type { PendingWrite } from '../../worker/record/outbox.ts';

/**
 * Replaces a form's "saved" notice when the entry was queued in the outbox. It tracks the entry until it
 * leaves the outbox.
 */
export function PendingWriteNotice({ id, pending }: PendingWrite) {
  // The outbox snapshot from the time of submission does not contain the entry yet.
  const isListed = useRef(outbox.value).current !== outbox.value;
  const content = (isListed ? outbox.value.find((item) => item.id === pending.id) : pending)?.content;
  const box = useRef<HTMLDivElement>(null);
  // Scroll into view. Below a long form the notice could be missed, and the cleared fields would suggest
  // success.
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'center' });
  }, []);
  if (content === undefined) return <Outcome record={id} />;
  return (
    <div class="stack" ref={box}>
      {content.isUrgent ? <Notice tone="halt" {...titleAndText('outbox.urgent')} /> : null}
      {content.isUnchecked ? <Notice tone="wait" text={t('outbox.unchecked')} /> : null}
      {content.refusal === null ? (
        <Notice tone="wait" {...titleAndText('outbox.pending')} />
      ) : (
        <Notice tone="halt" {...titleAndText('outbox.refused')} />
      )}
    </div>
  );
}

/** Checks the ledger for the record, because an entry also leaves the outbox when it is deleted. */
function Outcome({ record }: { record: string }) {
  const state = useCall('outbox.isStored', { record });
  return state.kind === 'ready' && state.value ? <Notice tone="good" title={t('outbox.stored')} /> : null;
}
