import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, Link, Literal, Notice, Time } from '../design/index.ts';
import { t, titleAndText, withDeferredTexts } from '../i18n/translate.ts';
import { currentPath } from '../router/location.ts';
import { endSession } from '../state/end-session.ts';
import { isOutboxUnread, outbox } from '../state/outbox.ts';
import {
  askedExit,
  dismissWrite,
  goBackTo,
  unsavedWrites,
  type Exit,
  type ShownWrite,
} from '../state/unsaved-writes.ts';
import type * as DraftsModule from './drafts-notice.tsx';

const isAllSaved = (): boolean =>
  unsavedWrites.value.length + outbox.value.length === 0 && !isOutboxUnread.value;

/** Switches user or signs out, but asks first if something that the user submitted is not yet stored. */
export function leave(exit: Exit): void {
  if (isAllSaved()) endSession(exit);
  else askedExit.value = exit;
}

/** Lists the unconfirmed writes and the drafts whose forms have closed. An open form shows its own progress and error. */
export function UnsavedNotice() {
  const [drafts, setDrafts] = useState<typeof DraftsModule>();
  // If the script cannot be fetched, the next page tries again.
  useEffect(() => {
    if (!drafts) withDeferredTexts(import('./drafts-notice.tsx')).then(setDrafts, () => undefined);
  }, [currentPath.value]);
  const writes = unsavedWrites.value.filter(({ isFormOpen }) => !isFormOpen?.());
  const failed = writes.filter(({ isRunning }) => !isRunning);
  const running = writes.filter(({ isRunning }) => isRunning);
  return (
    <>
      {failed.length === 0 ? null : (
        <Notice tone="halt" {...titleAndText('unsaved.failed')}>
          {failed.map((write) => (
            <div key={write.id} class="unsaved-write">
              <Description {...write} />
              <div class="actions">
                <Link
                  to={write.path}
                  kind="secondary"
                  onClick={() => {
                    goBackTo(write);
                    drafts?.wantDraft(write.draft);
                  }}
                >
                  {t('unsaved.open')}
                </Link>
                <Button kind="quiet" onClick={() => void dismissWrite(write.id)}>
                  {t('unsaved.dismiss')}
                </Button>
              </div>
            </div>
          ))}
        </Notice>
      )}
      {running.length === 0 ? null : (
        <Notice tone="wait" title={t('unsaved.running')}>
          {running.map((write) => (
            <Description key={write.id} {...write} />
          ))}
        </Notice>
      )}
      {drafts && <drafts.DraftsNotice />}
    </>
  );
}

/** The question that `leave` asks. If everything is stored while it is open, the user leaves as intended. */
export function LeaveDialog({ children }: { children: ComponentChildren }) {
  const exit = askedExit.value;
  const close = (): void => void (askedExit.value = undefined);
  const isSaved = isAllSaved();
  useEffect(() => close, []);
  useEffect(() => {
    if (exit !== undefined && isAllSaved()) endSession(exit);
  }, [exit, isSaved]);
  if (exit === undefined) return null;
  return (
    <Dialog isOpen title={t('unsaved.leave')} onClose={close} closeLabel={t('unsaved.stay')}>
      {unsavedWrites.value.map((write) => (
        <Description key={write.id} {...write} />
      ))}
      {children}
      <p>{t('unsaved.leave.text')}</p>
      <Button kind="danger" onClick={() => endSession(exit)}>
        {t(`unsaved.${exit}`)}
      </Button>
    </Dialog>
  );
}

function Description({ name, title, atMs, failure, isRunning }: ShownWrite) {
  return (
    <p class="outbox-text">
      <strong>
        <Literal>{name}</Literal>
        {name && ' · '}
        <Literal>{title}</Literal>
      </strong>
      <br />
      <Time atMs={atMs} /> · {isRunning ? t('design.commit.waiting') : failure || t('error.aborted.message')}
    </p>
  );
}
