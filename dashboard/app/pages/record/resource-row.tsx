import { Literal, ResultFlags, Tag, UncheckedNote } from '../../design/index.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { MedicineDose, MedicineName } from './medicine-line.tsx';
import { InlineText } from './text-lines.tsx';
import { hasSeveralResults, resourceTitleText, resourceValueText } from './resource-text.ts';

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
