import { Button, Dialog } from '../design/index.ts';
import { unsentDrafts } from '../state/end-session.ts';
import { call } from '../worker/rpc/call.ts';
import { t } from '../i18n/translate.ts';

/**
 * Asks whether to keep unsent drafts in this browser. The user is already signed out, so it is safe to walk
 * away.
 */
export function KeepDraftsDialog() {
  const drafts = unsentDrafts.value;
  if (drafts === undefined) return null;
  const close = (): void => void (unsentDrafts.value = undefined);
  const drop = (): void => void call('draft.dropAll', { owner: drafts.owner }).then(close, close);
  return (
    <Dialog
      title={t('shell.drafts.title', { count: drafts.count })}
      isOpen
      onClose={close}
      closeLabel={t('shell.drafts.keep')}
    >
      <p>{t('shell.drafts.text')}</p>
      <div class="actions">
        <Button kind="secondary" onClick={drop}>
          {t('shell.drafts.drop')}
        </Button>
      </div>
    </Dialog>
  );
}
