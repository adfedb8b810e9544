import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, ErrorMessage } from '../design/index.ts';
import { unsentDrafts } from '../state/end-session.ts';
import { call } from '../worker/rpc/call.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { t } from '../i18n/translate.ts';

/**
 * Asks whether to keep unsent drafts in this browser. The user is already signed out, so it is safe to walk
 * away.
 */
export function KeepDraftsDialog() {
  const drafts = unsentDrafts.value;
  const [error, setError] = useState<CallError>();
  useEffect(() => setError(undefined), [drafts]);
  if (drafts === undefined) return null;
  const close = (): void => void (unsentDrafts.value = undefined);
  const drop = (): void => void call('draft.dropAll', { owner: drafts.owner }).then(close, setError);
  return (
    <Dialog
      title={t('shell.drafts.title', { count: drafts.count })}
      isOpen
      onClose={close}
      closeLabel={t('shell.drafts.keep')}
    >
      <p>{t('shell.drafts.text')}</p>
      <ErrorMessage error={error} />
      <div class="actions">
        <Button kind="secondary" onClick={drop}>
          {t('shell.drafts.drop')}
        </Button>
      </div>
    </Dialog>
  );
}
