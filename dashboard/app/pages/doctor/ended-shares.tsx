import { useRef, useState } from 'preact/hooks';
import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { EndedShares } from '../../worker/doctor/ended-shares.ts';

const SHARES_PER_PAGE = 20;

export interface EndedSharePages extends EndedShares {
  state: CallState<EndedShares>;
  /** Loads the newest page, unless that was asked for before. */
  loadFirst: () => void;
  loadMore: () => void;
}

/** The doctor's ended shares, as far as they were asked for. */
export function useEndedShares(): EndedSharePages {
  const [pages, setPages] = useState(0);
  const state = useCall('doctor.listEndedShares', { limit: pages * SHARES_PER_PAGE });
  // The rows stay while a further page loads.
  const last = useRef<EndedShares>({ rows: [], hasOlder: false });
  if (state.kind === 'ready') last.current = state.value;
  return {
    ...last.current,
    state,
    loadFirst: () => setPages((count) => Math.max(count, 1)),
    loadMore: () => (state.kind === 'failed' ? state.reload() : setPages(pages + 1)),
  };
}

/** Says that a list or a search leaves out ended shares, and offers the next page. */
export function OlderShares({ ended }: { ended: EndedSharePages }) {
  if (!ended.hasOlder) return null;
  return (
    <div class="stack">
      <p class="soft">{t('doctor.patients.older')}</p>
      <div>
        <Button kind="secondary" isBusy={ended.state.kind === 'loading'} onClick={ended.loadMore}>
          {t('doctor.patients.older.load')}
        </Button>
      </div>
    </div>
  );
}
