import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button, Notice, NotPrinted } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { Older } from '../../worker/people/lists.ts';

/** The number of entries shown initially, and added with each press. */
export const SHOW_MORE_COUNT = 50;

/** A button that shows older entries of a list; renders nothing if there are none. */
export function ShowMore({ older, onMore }: { older: Older; onMore: () => void }) {
  if (older === null) return <UnconfirmedNotice />;
  if (older === 0) return null;
  return (
    <>
      <div class="actions">
        <Button kind="secondary" onClick={onMore}>
          {t('design.table.more', { count: older })}
        </Button>
      </div>
      <NotPrinted count={older} />
    </>
  );
}

/** A list's limit, and a function that renders the button which raises it. */
export function useLimit(): [limit: number, more: (older: Older) => ComponentChildren] {
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  return [limit, (older) => <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />];
}

export function UnconfirmedNotice() {
  return <Notice tone="wait" {...titleAndText('design.unconfirmed')} />;
}
