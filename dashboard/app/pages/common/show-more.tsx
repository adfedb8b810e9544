import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** Entries that a list shows at first, and more with each press. */
export const SHOW_MORE_COUNT = 50;

/** The way to what a list that begins with the newest does not show yet; nothing when that is all. */
export function ShowMore({ older, onMore }: { older: number; onMore: () => void }) {
  if (older === 0) return null;
  return (
    <div class="actions">
      <Button kind="secondary" onClick={onMore}>
        {t('design.table.more', { count: older })}
      </Button>
    </div>
  );
}
