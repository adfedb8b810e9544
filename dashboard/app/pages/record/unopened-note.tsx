import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** Says how many older documents the key information has left unopened, and offers to open them. */
export function UnopenedNote({ count = 0, onOpen }: { count: number | undefined; onOpen: () => void }) {
  return count === 0 ? null : (
    <div class="actions">
      <p class="soft small">{t('record.unopened.documents', { number: count })}</p>
      <Button kind="secondary" onClick={onOpen}>
        {t('record.unopened.documents.open')}
      </Button>
    </div>
  );
}
