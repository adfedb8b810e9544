import './outbox-notice.css';
import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, ErrorMessage, Literal, Notice, Tag, Time } from '../design/index.ts';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { hasTranslation, t, titleAndText } from '../i18n/translate.ts';
import { currentPath } from '../router/location.ts';
import { isOutboxUnread, outbox, watchOutbox } from '../state/outbox.ts';
import { useAction } from '../state/use-action.ts';
import { useCall } from '../state/use-call.ts';
import type { OutboxItem } from '../worker/record/outbox.ts';
import { LeaveDialog, UnsavedNotice } from './unsaved-notice.tsx';

type Content = NonNullable<OutboxItem['content']>;

const summaryText = ({ summary }: Content): string => summary.map(formatPhrase).filter(Boolean).join(' · ');

/**
 * Sends the outbox, and shows a notice on every page while work is unsaved. A chart's pages also list that
 * patient's entries.
 */
export function OutboxNotice() {
  useEffect(watchOutbox, []);
  const unread = isOutboxUnread.value ? <Notice tone="wait" {...titleAndText('outbox.unread')} /> : null;
  return (
    <>
      <div role="status">
        <UnsavedNotice />
        {unread}
        {outbox.value.length === 0 ? null : <Summary items={outbox.value} />}
      </div>
      <LeaveDialog>
        {unread}
        {outbox.value.map(({ id, content }) => (
          <div key={id} class="outbox-entry stack">
            {content ? <EntryContent {...content} texts={[]} /> : t('outbox.unreadable')}
          </div>
        ))}
      </LeaveDialog>
    </>
  );
}

function Summary({ items }: { items: readonly OutboxItem[] }) {
  const [isOpen, setOpen] = useState(false);
  const failed = items.filter(({ content }) => content?.refusal !== null).length;
  const isUrgent = items.some(({ content }) => content?.isUrgent);
  const ofChart = items.flatMap(({ id, content }) =>
    content && currentPath.value.includes(content.patient) ? [{ id, content }] : [],
  );
  return (
    <>
      <Notice
        tone={failed > 0 || isUrgent ? 'halt' : 'wait'}
        title={t(failed === items.length ? 'outbox.failed' : 'outbox.count', { count: items.length })}
      >
        {isUrgent ? (
          <p>
            <strong>{t('outbox.urgent')}</strong> {t('outbox.urgent.text')}
          </p>
        ) : null}
        {failed > 0 && failed < items.length ? (
          <p>
            <strong>{t('outbox.failed', { count: failed })}</strong>
          </p>
        ) : null}
        {failed < items.length ? <p>{t('outbox.text')}</p> : null}
        {ofChart.length === 0 ? null : (
          <>
            <p>{t('outbox.chart')}</p>
            <ul>
              {ofChart.map(({ id, content }) => (
                <li key={id}>
                  <Literal>{summaryText(content)}</Literal>
                </li>
              ))}
            </ul>
          </>
        )}
        <div class="actions">
          <Button kind="secondary" onClick={() => setOpen(true)}>
            {t('outbox.open')}
          </Button>
        </div>
      </Notice>
      <Dialog
        isSheet
        title={t('outbox.title')}
        isOpen={isOpen}
        onClose={() => setOpen(false)}
        closeLabel={t('outbox.close')}
      >
        {items.map((item) => (
          <Entry key={item.id} {...item} />
        ))}
      </Dialog>
    </>
  );
}

function Entry({ id, content }: OutboxItem) {
  const [isAsking, setAsking] = useState(false);
  const retry = useAction('outbox.retry');
  const discard = useAction('outbox.discard');
  return (
    <div class="outbox-entry stack">
      {content === undefined ? (
        <Notice tone="halt" {...titleAndText('outbox.unreadable')} />
      ) : (
        <EntryContent {...content} />
      )}
      <ErrorMessage error={retry.error ?? discard.error} />
      <div role="status">{isAsking ? <p>{t('outbox.discard.text')}</p> : null}</div>
      <div class="actions">
        {typeof content?.refusal === 'string' ? (
          <Button kind="secondary" isBusy={retry.isRunning} onClick={() => void retry.run({ id })}>
            {t('design.retry')}
          </Button>
        ) : null}
        <Button kind="quiet" onClick={() => setAsking(!isAsking)}>
          {t(isAsking ? 'design.cancel' : 'outbox.discard')}
        </Button>
        {isAsking ? (
          <Button kind="danger" isBusy={discard.isRunning} onClick={() => void discard.run({ id })}>
            {t('outbox.discard.confirm')}
          </Button>
        ) : null}
      </div>
    </div>
  );
}

function EntryContent(content: Content) {
  const { patient, createdAtMs, isUrgent, refusal, texts } = content;
  const identity = useCall('outbox.getPatient', { patient });
  const { name, born } = identity.kind === 'ready' ? identity.value : { name: '', born: '' };
  const reason = [`refusal.${refusal}`, `error.${refusal}.message`].find(hasTranslation);
  return (
    <>
      <h3 class="outbox-text">
        {identity.kind === 'loading' ? (
          t('design.loading')
        ) : (
          <Literal isCode={name === ''}>{name === '' ? patient : name}</Literal>
        )}
        {born === '' ? null : ` (${formatPhrase({ date: born })})`}
      </h3>
      <p>
        {refusal === null ? <Tag tone="wait">{t('outbox.pending')}</Tag> : null} <Time atMs={createdAtMs} />
      </p>
      <p>
        <Literal>{summaryText(content)}</Literal>
      </p>
      {texts.map((text) => (
        <p key={text} class="outbox-text" dir="auto" translate={false}>
          {text}
        </p>
      ))}
      {isUrgent ? <Notice tone="halt" {...titleAndText('outbox.urgent')} /> : null}
      {content.isUnchecked ? <Notice tone="wait" text={t('outbox.unchecked')} /> : null}
      {refusal === null ? null : (
        <Notice tone="halt" title={t('outbox.refused')}>
          <p>
            {reason === undefined ? <Literal isCode>{refusal}</Literal> : t(reason)}{' '}
            {t('outbox.refused.text')}
          </p>
        </Notice>
      )}
    </>
  );
}
