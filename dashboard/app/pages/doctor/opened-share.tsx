import type { ComponentChildren } from 'preact';
import { Button, CommitLine, Data, DownloadButton, Notice, Panel } from '../../design/index.ts';
import type { SharedOpened, SharedRecord } from '../../worker/doctor/shared.ts';
import { categoryName } from '../../words/clinical/names.ts';
import { t } from '../../words/translate.ts';
import { said } from '../../words/reading/said.ts';
import { foundClass, foundText, headText, Marks } from '../parts/read-line.tsx';
import { StoredFile } from '../record/stored-file.tsx';

/**
 * What was opened through the institutions, and the receipt that proves how. `sheet`: the head of a print; `shown`:
 * records that the page shows in its own way.
 */
export function OpenedShare(props: {
  opened: SharedOpened;
  threshold: number;
  /** Nothing of an emergency is on the patient's list but who asked and who vouched. */
  isEmergency?: boolean;
  sheet?: ComponentChildren;
  shown?: number;
  /** The same records in that way. */
  children?: ComponentChildren;
}) {
  const { opened, threshold, isEmergency = false, sheet, shown = 0 } = props;
  const { records, receipts, liars, refusals, height } = opened;
  const count = records.length + shown;
  return (
    <>
      {sheet === undefined ? null : (
        <div class="print-only">
          {sheet}
          <p>{t('doctor.opened.block', { height })}</p>
        </div>
      )}
      <Notice tone={count === 0 ? 'wait' : 'good'} title={t('doctor.opened.title', { count })}>
        {count === 0 ? <p>{t('doctor.opened.nothing')}</p> : null}
        {/* Where nothing was found, nobody was asked to convert anything. */}
        {count === 0 && receipts.length === 0 ? null : (
          <>
            <p>{t(isEmergency ? 'doctor.opened.emergency' : 'doctor.opened.line', { threshold })}</p>
            <CommitLine isSaved={false} height={height} />
          </>
        )}
        {refusals.length === 0 ? null : (
          <p>
            {t('doctor.opened.refusals')} <Data>{refusals.map(({ node }) => node).join(', ')}</Data>
          </p>
        )}
        {liars.length === 0 ? null : (
          <p>
            {t('doctor.opened.liars')} <Data>{liars.join(', ')}</Data>
          </p>
        )}
        {sheet === undefined ? null : (
          <div class="actions">
            <Button onClick={() => window.print()}>{t('design.print')}</Button>
          </div>
        )}
        {receipts.length === 0 ? null : (
          <details class="no-print">
            <summary>{t('doctor.opened.details')}</summary>
            <div class="actions">
              {receipts.map(({ name, bytes }, i) => (
                <DownloadButton
                  key={name}
                  kind="secondary"
                  file={() => Promise.resolve({ name, mediaType: 'application/json', bytes })}
                >
                  {t('doctor.opened.receipt')}
                  {receipts.length > 1 ? ` (${i + 1}/${receipts.length})` : null}
                </DownloadButton>
              ))}
            </div>
          </details>
        )}
      </Notice>
      {props.children}
      {records.map((record) => (
        <OpenedRecord key={record.id} record={record} />
      ))}
    </>
  );
}

function OpenedRecord({ record }: { record: SharedRecord }) {
  const { read, category, json, file } = record;
  const found = read === null ? '' : foundText(read);
  const [time, by] = read === null ? ['', ''] : [said(read.time), said(read.by)];
  return (
    <Panel title={(read === null ? '' : headText(read)) || t('clinical.untitled')}>
      {found === '' ? null : (
        <p class={foundClass(found)}>
          <Data>{found}</Data>
        </p>
      )}
      {read === null ? null : <Marks read={read} />}
      <p class="soft">
        {[categoryName(category), time, by].filter((part) => part !== '').join(t('design.comma'))}
      </p>
      {file === null ? null : <StoredFile file={file} />}
      {json === '' ? null : (
        <details>
          <summary>{t('record.source.show')}</summary>
          <pre class="source" dir="ltr" tabIndex={0} translate={false}>
            {json}
          </pre>
        </details>
      )}
    </Panel>
  );
}
