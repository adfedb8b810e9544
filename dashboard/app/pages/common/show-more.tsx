import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** The number of entries shown initially, and added with each press. */
export const SHOW_MORE_COUNT = 50;

/** A button that shows older entries of a list; renders nothing if there are none. */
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
