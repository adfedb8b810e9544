import { useEffect } from 'preact/hooks';
import { Button, Data, Notice, Panel, ProofLine } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedFound, SharedHit } from '../../worker/doctor/shared.ts';
import { categoryName } from '../../words/clinical/names.ts';
import { t } from '../../words/translate.ts';
import { monthsText } from '../parts/share-period.ts';

/** In one press. */
const OPEN_MAX = 256;

interface Opening {
  /** Ids of what stands opened on the page already. */
  seen: ReadonlySet<string>;
  isBusy: boolean;
  onOpen: (records: string[]) => void;
}

/** What is found so far, for as long as older records are being read; `read`: how many are. */
export function NewestFound(props: Opening & { input: { grant: string; words: string }; read: number }) {
  const { input, read, ...panel } = props;
  const state = useCall('doctor.shared-search', { ...input, categories: [], isFirstLook: true });
  useEffect(() => state.reload(), [read]);
  if (state.kind !== 'ready' || state.value.hits.length === 0) return null;
  return (
    <>
      <Notice>
        <p>{t('record.list.newest')}</p>
      </Notice>
      <FoundRecords found={state.value} {...panel} />
    </>
  );
}

/** What lies under a share, by kind: all of it is opened by one press, or one kind. */
export function FoundRecords({ found, seen, isBusy, onOpen }: Opening & { found: SharedFound }) {
  const { hits, proof, isComplete, wasAsked } = found;
  const unseen = hits.filter(({ id }) => !seen.has(id));
  const left = unseen.length === 0 ? hits : unseen;
  const kinds = [...Map.groupBy(left, ({ category }) => category)];
  return (
    <div class="no-print">
      <Panel title={t('doctor.granted.found', { count: hits.length })}>
        {isComplete ? <ProofLine {...proof} /> : <p>{t('record.list.incomplete')}</p>}
        {wasAsked ? <p class="soft">{t('record.list.asked')}</p> : null}
        {hits.length === 0 ? <p class="soft">{t('doctor.granted.none')}</p> : null}
        {left.length === 0 ? null : (
          <>
            <div class="actions">
              <OpenButton hits={left} isBusy={isBusy} onOpen={onOpen} />
            </div>
            <p class="soft small">{t('doctor.granted.line')}</p>
          </>
        )}
        {kinds.length < 2 ? null : (
          <ul class="lines">
            {kinds.map(([category, some]) => (
              <li key={category}>
                <span class="line-title">{categoryName(category)}</span>
                <span class="line-end">
                  <OpenButton hits={some} isBusy={isBusy} onOpen={onOpen} kind={categoryName(category)} />
                </span>
                <span class="line-facts">
                  <span>{t('doctor.home.abnormal', { count: some.length })}</span>
                  <Data>{monthsText(some.map(({ period }) => period))}</Data>
                </span>
              </li>
            ))}
          </ul>
        )}
      </Panel>
    </div>
  );
}

/** The newest of them first. `kind`: which ones, for who hears the button alone. */
function OpenButton({
  hits,
  isBusy,
  onOpen,
  kind,
}: Omit<Opening, 'seen'> & { hits: SharedHit[]; kind?: string }) {
  const words = t('doctor.granted.open', { count: Math.min(OPEN_MAX, hits.length) });
  return (
    <Button
      kind={kind === undefined ? 'primary' : 'quiet'}
      isBusy={isBusy}
      label={kind === undefined ? words : `${words}: ${kind}`}
      onClick={() => onOpen(hits.slice(0, OPEN_MAX).map(({ id }) => id))}
    >
      {words}
    </Button>
  );
}
