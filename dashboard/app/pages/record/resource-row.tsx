import { hasColumns, notedPhrase } from '#client/clinical';
import { Literal, ResultFlags, Tag, UncheckedNote } from '../../design/index.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { MedicineDose, MedicineName } from './medicine-line.tsx';
import { InlineText } from './text-lines.tsx';
import { inOwnUnit } from './measurements/other-units.ts';

/** Maximum characters of a letter shown in a list. The letter's own page shows the full text. */
const LINE_LENGTH_MAX = 200;
const LETTERS: ReadonlySet<string> = new Set(['Communication', 'DocumentReference']);

/** A resource in a list, with its title, value and status. `href` links to its page. */
export function ResourceRow({ read, href }: { read: ResourceDisplayView; href?: string }) {
  const title = <ResourceTitle read={read} />;
  return (
    <>
      <span class="line-title">{href === undefined ? title : <a href={href}>{title}</a>}</span>
      {resourceValueText(read) === '' ? null : (
        <span class="line-end">
          <ResourceValue read={read} isExcerpt={href !== undefined} />
        </span>
      )}
    </>
  );
}

/** The resource's value, struck through if it is void. `isExcerpt` shortens a letter, and gives a medicine its line. */
function ResourceValue({ read, isExcerpt }: { read: ResourceDisplayView; isExcerpt: boolean }) {
  if (read.isFolded && isExcerpt) return null;
  if (read.medicine && isExcerpt)
    return <MedicineDose line={read.medicine} isTaken={read.medicine.isTaken} />;
  const whole = resourceValueText(read);
  const isCut = isExcerpt && LETTERS.has(read.type) && whole.length > LINE_LENGTH_MAX;
  const text = isCut ? `${whole.slice(0, LINE_LENGTH_MAX)}…` : whole;
  return read.struck === null ? <InlineText text={text} /> : <s>{text}</s>;
}

/**
 * The resource's title. The `[Mass/volume]` in a LOINC name is dropped, since the value's unit says the same.
 */
export const resourceTitleText = ({ head, type }: ResourceDisplayView): string =>
  type === 'Observation'
    ? formatPhrase(head).replace(/ \[(?:[^\]]+\/(?:volume|mass|time|area)|Presence)\](?= in )/i, '')
    : formatPhrase(head);

/** The resource's title, struck through if it is void. */
export function ResourceTitle({ read }: { read: ResourceDisplayView }) {
  const { type, struck, medicine } = read;
  const text = resourceTitleText(read) || type || t('clinical.untitled');
  if (medicine)
    return (
      <MedicineName line={medicine} isTaken={medicine.isTaken}>
        {text}
      </MedicineName>
    );
  return struck === null ? <>{text}</> : <s>{text}</s>;
}

/** Tags that say why a resource is void, or which values are abnormal. */
export function ResourceTags({
  read: { struck, flags, rangeNote, unchecked, correction },
}: {
  read: ResourceDisplayView;
}) {
  return (
    <>
      {struck === null ? null : <Tag>{formatPhrase(struck)}</Tag>}
      {correction === undefined ? null : <Tag>{t('record.corrected')}</Tag>}
      <ResultFlags flags={flags} />{' '}
      {rangeNote === undefined ? null : <span class="soft small">{formatPhrase(rangeNote)} </span>}
      <UncheckedNote reason={unchecked} />
    </>
  );
}

/**
 * Whether the resource is a report or a panel with several results. Its flags cover all of them, so they must not be
 * shown after the last one.
 */
const hasSeveralResults = ({ type, value, parts }: ResourceDisplayView): boolean =>
  type === 'Observation'
    ? parts.length > (formatPhrase(value) === '' ? 1 : 0)
    : type === 'DiagnosticReport' && parts.length > 1;

/** The value and the tags of a row in a list. */
export function TaggedValue({ read, isExcerpt = true }: { read: ResourceDisplayView; isExcerpt?: boolean }) {
  const text = <ResourceValue {...{ read, isExcerpt }} />;
  const value = isExcerpt ? text : <Literal>{text}</Literal>;
  return hasSeveralResults(read) ? (
    <>
      <ResultFlags flags={read.flags} /> {value} <ResourceTags read={{ ...read, flags: [] }} />
    </>
  ) : (
    <>
      {value} <ResourceTags read={read} />
    </>
  );
}

/** Formats the value and its components on one line. */
export function resourceValueText(read: ResourceDisplayView): string {
  const { parts } = read;
  const isMarked = hasSeveralResults(read);
  const named = parts.map((part) => {
    const found = notedPhrase(isMarked ? part : { ...part, flags: [] });
    const text = formatPhrase(found);
    return listText([formatPhrase(part.name), hasColumns(text) ? `\n${text}` : text].filter(Boolean), ': ');
  });
  return listText([formatPhrase(inOwnUnit(read)), ...named].filter(Boolean), '; ');
}
