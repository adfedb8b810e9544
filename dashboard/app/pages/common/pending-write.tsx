import { useEffect, useRef } from 'preact/hooks';
import { Notice } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { outbox } from '../../state/outbox.ts';
import { useCall } from '../../state/use-call.ts';
import type { PendingWrite } from '../../worker/record/outbox.ts';

/** The notice that a form shows in place of "saved" when its entry went to the outbox. It follows the entry until it leaves. */
export function PendingWriteNotice({ id, pending }: PendingWrite) {
  // The list as it was when the form was sent does not have the entry yet.
  const isListed = useRef(outbox.value).current !== outbox.value;
  const content = (isListed ? outbox.value.find((item) => item.id === pending.id) : pending)?.content;
  const box = useRef<HTMLDivElement>(null);
  // Below a long form it would be out of sight, and the emptied fields would suggest that all is well.
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'center' });
  }, []);
  if (content === undefined) return <Outcome record={id} />;
  return (
    <div class="stack" ref={box}>
      {content.isUrgent ? <Notice tone="halt" {...titleAndText('outbox.urgent')} /> : null}
      {content.refusal === null ? (
        <Notice tone="wait" {...titleAndText('outbox.pending')} />
      ) : (
        <Notice tone="halt" {...titleAndText('outbox.refused')} />
      )}
    </div>
  );
}

/** An entry also leaves the outbox when it is deleted, so the ledger is asked. */
function Outcome({ record }: { record: string }) {
  const state = useCall('outbox.isStored', { record });
  return state.kind === 'ready' && state.value ? <Notice tone="good" title={t('outbox.stored')} /> : null;
}
