import './record.css';
import './document.css';
import './key-information.css';
import { useEffect, useState } from 'preact/hooks';
import {
  CommitLine,
  Data,
  DownloadButton,
  Link,
  Notice,
  Page as Frame,
  Panel,
  PatientBanner,
  ProofLine,
  Summary,
  Tag,
  Time,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { RecordView } from '../../worker/record/record-view.ts';
import type { ReadView } from '../../worker/record/resource-view.ts';
import { numberText } from '../../i18n/format.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { said } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { Course } from './measurements/trend.tsx';
import { headText, Marks } from './resource-row.tsx';
import { RecordActs } from './record-actions.tsx';
import { personText } from '../common/name-text.ts';
import { BackLink } from './back-link.tsx';
import { placeOf } from './chart-location.ts';
import type { Place } from './chart-location.ts';
import { RecordReady } from './access-guard.tsx';
import { StoredFile } from './stored-file.tsx';
import { usualRangeOf } from './measurements/reference-range.ts';
import { SummarySheet } from './patient-summary.tsx';

/** One record in full, to whoever may read it. */
export function Page({ parameters }: PageProps) {
  const place = placeOf(parameters);
  const state = useCall('record.open', { ...place.whose, record: parameters['id'] ?? '' });
  const title = state.kind === 'ready' ? titleOf(state.value) : '';
  return (
    <Frame title={title === '' ? t('record.title') : title} isWide>
      <RecordReady state={state} place={place}>
        {(record) => <Opened record={record} place={place} />}
      </RecordReady>
      <BackLink place={place} />
    </Frame>
  );
}

/** What it is, with all that may turn it around; empty when it does not say. */
const titleOf = ({ read }: RecordView): string => (read === null ? '' : headText(read));

function Opened({ record, place }: { record: RecordView; place: Place }) {
  const { read } = record;
  const { base } = place;
  return (
    <>
      <PatientBanner banner={record.banner} />
      {read?.struck == null ? null : (
        <Notice tone="halt" title={said(read.struck)}>
          <p>{t('record.struck')}</p>
          {record.amendedBy === '' ? null : (
            <Link to={`${base}/records/${record.amendedBy}`}>{t('record.newer.open')}</Link>
          )}
        </Notice>
      )}
      <Panel>
        {read === null ? null : <Finding read={read} />}
        <Summary rows={rowsOf(record)} />
        <ProofLine {...record.proof} />
        {place.reader === 'colleague' ? null : (
          <p class="no-print">
            <Link to={`${base}/records/${record.id}/node`}>{t('record.node')}</Link>
          </p>
        )}
      </Panel>
      {read?.type === 'Observation' && read.struck === null ? (
        <Course place={place} record={record.id} />
      ) : null}
      {record.summary === null ? null : <SummarySheet summary={record.summary} isAlone={false} />}
      {record.attachments.map((attachment, i) => (
        <Attachment key={i} attachment={attachment} />
      ))}
      {record.file === null ? null : <StoredFile file={record.file} />}
      {read === null || read.struck !== null ? null : (
        <RecordActs place={place} record={record.id} read={read} />
      )}
      <Technical record={record} />
    </>
  );
}

/** Whose value is a finding or a dose; that of others is what stands beside them, as the note of an appointment does. */
const HAS_FINDING = /^(Observation|AllergyIntolerance|Medication)/;
/** A value is read at a glance; a letter is read line by line. */
const GLANCE_LENGTH_MAX = 80;

/** What was found, large enough for who has a second. */
function Finding({ read }: { read: ReadView }) {
  const value = said(read.value);
  return (
    <div class={read.struck === null ? 'finding' : 'finding is-struck'}>
      {value === '' ? null : (
        <p class={HAS_FINDING.test(read.type) && value.length <= GLANCE_LENGTH_MAX ? 'vital-value' : 'prose'}>
          <Data>{value}</Data>
        </p>
      )}
      {read.parts.length === 0 ? null : (
        <ul class="held">
          {read.parts.map(({ name, value: found, flags }, i) => (
            <li key={i}>
              {said(name)}: <strong>{said(found)}</strong>{' '}
              {flags.map((flag) => (
                <Tag key={flag} tone="halt">
                  {said({ word: flag })}
                </Tag>
              ))}
            </li>
          ))}
        </ul>
      )}
      {read.flags.length === 0 ? null : (
        <p>
          <Marks read={read} />
        </p>
      )}
    </div>
  );
}

function writerText({ isOwn, writer, writerName, writerRole }: RecordView): string {
  if (isOwn) return t('clinical.you');
  if (writerName === '' && writerRole === 'device') return t('record.written.device');
  return personText(writerName, writer);
}

function rowsOf(record: RecordView) {
  const { read, category, anchoredMs, json } = record;
  const usual = read?.type === 'Observation' ? usualRangeOf(json) : '';
  return [
    ...(usual === '' ? [] : [{ label: t('record.results.usual'), value: <Data>{usual}</Data> }]),
    {
      label: t('record.when'),
      value: read === null || said(read.time) === '' ? t('design.unknown') : <Data>{said(read.time)}</Data>,
    },
    ...(read === null || said(read.by) === ''
      ? []
      : [{ label: t('record.by'), value: <Data>{said(read.by)}</Data> }]),
    {
      label: t('record.written'),
      value: (
        <>
          <bdi>{writerText(record)}</bdi>
          {t('design.comma')}
          <Time atMs={anchoredMs} />
        </>
      ),
    },
    { label: t('record.category'), value: categoryName(category) },
  ];
}

/** For who looks after the network, or exports to another system. */
function Technical({ record }: { record: RecordView }) {
  const { period, read, mediaType, bytes, height, json, attachments, file } = record;
  // That of the document, not of the few lines that name it.
  const size = file?.bytes ?? (attachments.reduce((sum, one) => sum + one.bytes.length, 0) || bytes);
  return (
    <>
      {json === null && attachments.length === 0 ? <p>{t('record.unshown')}</p> : null}
      <details class="panel">
        <summary>{t('record.technical')}</summary>
        <Summary
          rows={[
            {
              label: t('record.month'),
              value: period === 'all' ? t('clinical.period.all') : <Data>{period}</Data>,
            },
            { label: t('record.kind'), value: <Data>{read?.type ?? mediaType}</Data> },
            {
              label: t('record.size'),
              value: t('record.bytes', { count: numberText(size) }),
            },
          ]}
        />
        <CommitLine isSaved={false} height={height} />
        {json === null ? null : (
          <>
            <p class="soft small">{t('record.source.note')}</p>
            <pre class="source" dir="ltr" tabIndex={0} translate={false}>
              {json}
            </pre>
          </>
        )}
      </details>
    </>
  );
}

/** Shown from memory (`blob:`), with a type from our own list: a picture, text, or a PDF in a frame without rights. */
function Attachment({ attachment }: { attachment: RecordView['attachments'][number] }) {
  const { mediaType, title, bytes } = attachment;
  const [url, setUrl] = useState<string>();
  useEffect(() => {
    const made = URL.createObjectURL(new Blob([bytes as BlobPart], { type: mediaType }));
    setUrl(made);
    return () => URL.revokeObjectURL(made);
  }, [bytes, mediaType]);
  const name = title === '' ? t('record.file') : title;
  const suffix = mediaType.split('/')[1] ?? 'bin';
  return (
    <Panel title={name}>
      {url === undefined ? null : mediaType.startsWith('image/') ? (
        <img class="document-picture" src={url} alt={name} />
      ) : mediaType === 'text/plain' ? (
        <p class="said" dir="auto" translate={false}>
          {new TextDecoder().decode(bytes)}
        </p>
      ) : (
        <Pdf url={url} name={name} />
      )}
      <div class="actions">
        <DownloadButton
          file={() =>
            Promise.resolve({ name: `${name}.${suffix === 'plain' ? 'txt' : suffix}`, mediaType, bytes })
          }
        >
          {t('record.save')}
        </DownloadButton>
      </div>
    </Panel>
  );
}

/** The browser's own viewer has a process without rights of its own; one that has no viewer gets the file. */
function Pdf({ url, name }: { url: string; name: string }) {
  return navigator.pdfViewerEnabled ? (
    <iframe class="document-frame" src={url} title={name} />
  ) : (
    <p class="soft">{t('record.pdf')}</p>
  );
}
