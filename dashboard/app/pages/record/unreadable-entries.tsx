import { createContext } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { authorNamePhrase } from '#client/clinical';
import { Button, GapNotice, Link, Literal, Notice } from '../../design/index.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dayText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { isStaff } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { ErasureView } from '../../worker/patient/erase.ts';
import type { ProofView } from '../../worker/record/proof.ts';
import type { UnreadableEntry } from '../../worker/record/unreadable-entries.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import type { ChartLocation } from './chart-location.ts';
import { EraseRecord, ErasureOutcome } from './erase-record.tsx';
import { ReturningEntries } from './returning-entries.tsx';

/** The hex ids of the unreadable entries that the top of the page lists. */
export const ListedUnreadable = createContext<readonly string[]>([]);

/** A proof without its unreadable entries, for a `GapNotice` beside `UnreadableEntries`. */
export function withoutUnreadable(proof: ProofView | null): ProofView | null {
  if (proof === null) return null;
  const { unreadable: _listed, gap, ...rest } = proof;
  const other = gap === 'unreadable' ? rest.unavailable && 'unavailable' : gap;
  return { ...rest, ...(other && { gap: other }) };
}

/** The records that a part of the chart has left out, because they are unavailable or cannot be read. */
export function LeftOutEntries({ chart, proof }: { chart: ChartLocation; proof: ProofView }) {
  const listed = useContext(ListedUnreadable);
  return (
    <>
      {proof.unavailable === undefined ? null : <GapNotice proof={withoutUnreadable(proof)} />}
      <UnreadableEntries chart={chart} ids={proof.unreadable?.filter((id) => !listed.includes(id))} />
    </>
  );
}

interface Props {
  chart: ChartLocation;
  ids: string[] | undefined;
  /** Whether a clinician has set them aside, so that they are no longer a warning. */
  isSetAside?: boolean;
}

/** Names the writer and date of each entry that cannot be read. The patient can erase one, and a clinician set it aside. */
export const UnreadableEntries = ({ ids = [], ...props }: Props) =>
  ids.length === 0 ? null : <EntryList key={ids.join()} ids={ids} {...props} />;

function EntryList({ chart, ids = [], isSetAside = false }: Props) {
  const state = useCall('record.listUnreadableEntries', { ...chart.chartRef, ids });
  const [chosen, choose] = useState<readonly UnreadableEntry[]>();
  const [erased, setErased] = useState<ErasureView>();
  const { entries = [], rights } = state.kind === 'ready' ? state.value : {};
  // Setting a medicine's new version aside enters the medicine again, which only a doctor may do.
  const maySetAside = ({ category, replaced }: UnreadableEntry): boolean =>
    !isSetAside && rights?.canReview === true && !(replaced && category === 'medication' && isStaff());
  const title = t(isSetAside ? 'record.unreadable.aside' : 'record.unreadable', { count: ids.length });
  return (
    <Notice {...(!isSetAside && { tone: 'wait' })} title={title}>
      {isSetAside ? null : <p>{t('record.unreadable.text')}</p>}
      <ul class="bullets">
        {entries.map((entry) => (
          <li key={entry.id}>
            <Facts entry={entry} base={chart.base} />
            {maySetAside(entry) ? (
              <div class="actions no-print">
                <Button kind="quiet" onClick={() => choose([entry])}>
                  {t('record.unreadable.action')}
                </Button>
              </div>
            ) : null}
            <EraseRecord
              chart={chart}
              view={entry}
              subject={
                <p>
                  <Facts entry={entry} base={chart.base} />
                </p>
              }
              onDone={setErased}
            >
              {entry.replaced ? <Notice tone="wait" text={t('record.unreadable.erase-earlier')} /> : null}
            </EraseRecord>
          </li>
        ))}
      </ul>
      {entries.length > 1 && entries.every(maySetAside) ? (
        <div class="actions no-print">
          <Button kind="secondary" onClick={() => choose(entries)}>
            {t('record.unreadable.action.all')}
          </Button>
        </div>
      ) : null}
      {erased && <ErasureOutcome chart={chart} result={erased} />}
      {chosen && <SetAsideDialog chart={chart} entries={chosen} onClose={() => choose(undefined)} />}
    </Notice>
  );
}

const signature = ({ author, timeMs }: Pick<UnreadableEntry, 'author' | 'timeMs'>) => ({
  who: formatPhrase(authorNamePhrase(author)),
  date: dayText(timeMs),
});

const entryText = (entry: UnreadableEntry): string =>
  t('record.unreadable.entry', { category: categoryName(entry.category), ...signature(entry) });

function Facts({ entry, base }: { entry: UnreadableEntry; base: string }) {
  const { replaced, setAside } = entry;
  return (
    <>
      {entryText(entry)} {setAside && t('record.unreadable.aside.by', signature(setAside))}{' '}
      {replaced && (
        <>
          {t('record.unreadable.replaced')}{' '}
          <Link to={`${base}/records/${replaced.id}`}>
            <Literal>{formatPhrase(replaced.title)}</Literal>
          </Link>
        </>
      )}
    </>
  );
}

function SetAsideDialog(props: {
  chart: ChartLocation;
  entries: readonly UnreadableEntry[];
  onClose: () => void;
}) {
  const { chart, entries, onClose } = props;
  const replaced = entries.flatMap((entry) => entry.replaced ?? []);
  return (
    <ConfirmDialog
      title={t('record.unreadable.action.title', { count: entries.length })}
      call="record.setAside"
      input={{ patient: chart.chartRef.patient, records: entries.map(({ id }) => id) }}
      action={t('record.unreadable.action')}
      kind="primary"
      onClose={onClose}
    >
      <ul class="bullets">
        {entries.map((entry) => (
          <li key={entry.id}>{entryText(entry)}</li>
        ))}
      </ul>
      <p>{t('record.unreadable.action.text')}</p>
      <ReturningEntries text={t('record.unreadable.action.restores')} entries={replaced} />
    </ConfirmDialog>
  );
}
