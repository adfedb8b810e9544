import './key-information.css';
import { Fragment, type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { withoutFirstPhrase, type Phrase } from '#client/clinical';
import { ChangeLinks, ConfirmMedication, CorrectionAnswers, type ActionScope } from './entry-actions.tsx';
import { useCall } from '../../state/use-call.ts';
import {
  Button,
  Disclosure,
  Icon,
  IncompleteMark,
  isOnlyHistory,
  Link,
  Notice,
  Panel,
  Tag,
  type IconName,
} from '../../design/index.ts';
import type {
  KeyInformationSectionView,
  KeyInformationView,
  MissingReason,
} from '../../worker/record/key-information.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { isStaff } from '../../state/session.ts';
import type { ChartFormKind } from '../entry/chart-forms.ts';
import { writesAsClinician } from '../entry/writer.ts';
import { MedicineDose, MedicineName } from './medicine-line.tsx';
import { withSources, type SourcedLine } from './common-source.ts';
import { isWideRow, Quote } from './quote.tsx';
import { RemovedEntries } from './removed-entries.tsx';
import { formPath, showsBanner, type ChartLocation } from './chart-location.ts';

/** The lines that a section shows before "Show more", on the first screen and below it. */
const SHOWN_FIRST = { above: 16, below: 8 };
/** The sections in display order, with their icons. Unlisted sections come last. */
const SECTION_ICONS = new Map<string, IconName>([
  ['directives', 'urgent'],
  ['allergies', 'allergy'],
  ['alerts', 'warning'],
  ['drugs', 'medication'],
  ['drugs-disputed', 'warning'],
  ['drugs-paused', 'medication'],
  ['drugs-ended', 'medication'],
  ['drugs-quoted', 'medication'],
  ['conditions', 'condition'],
  ['contacts', 'people'],
  ['pregnancy', 'info'],
  ['devices', 'device'],
  ['drugs-planned', 'medication'],
  ['blood-group', 'blood-group'],
  ['procedures', 'procedure'],
  ['immunizations', 'immunization'],
  ['family', 'people'],
]);
const ORDER = [...SECTION_ICONS.keys()];
const rankOf = ({ section }: KeyInformationSectionView): number =>
  ORDER.includes(section) ? ORDER.indexOf(section) : ORDER.length;
/** The safety-critical sections, where missing an entry could harm the patient. */
const GRAVE: readonly string[] = ['directives', 'allergies', 'alerts', 'drugs-disputed'];

const COLUMNS = ['risks', 'drugs', 'conditions'] as const;

/** The number of quoted rows that fit in a section's column. */
const QUOTED_ROWS_MAX = new Map([
  ['drugs-quoted', 16],
  ['devices', 4],
]);

type PlacedSection = KeyInformationSectionView & { isContinued?: boolean; isWide?: boolean };

/** Moves the quotes that are too long or too wide for their column below the results. */
function splitQuotes(view: KeyInformationSectionView): PlacedSection[] {
  const { section, lines } = view;
  let room = QUOTED_ROWS_MAX.get(section) ?? Infinity;
  const end = lines.findIndex(({ table }) => {
    room -= table?.rows.length ?? 0;
    return room < 0 || (section === 'drugs-quoted' && table?.rows.some(isWideRow));
  });
  if (end === -1 || isEmptySection(view)) return [view];
  return [
    { ...view, lines: lines.slice(0, end), isContinued: true },
    { ...view, lines: lines.slice(end), isWide: true },
  ];
}

const isEmptySection = ({ lines, gap, isPartial }: KeyInformationSectionView): boolean =>
  gap === null &&
  !isPartial &&
  lines.some(({ table }) => table) &&
  lines.every(({ kind, table }) => kind === 'warning' || table?.isEmpty);

/** Whether a section only counts the entries that no list has. */
export const isOnlyCounts = ({ section, lines }: KeyInformationSectionView): boolean =>
  section === 'other' && lines.every(({ kind }) => kind === 'omitted');

/** The column of the first screen that has a section. The others follow the results. */
function columnOf(view: PlacedSection): (typeof COLUMNS)[number] | 'wide' | 'rest' {
  const { section, isWide } = view;
  if (isWide) return 'wide';
  if (isEmptySection(view)) return 'rest';
  if (section.startsWith('drugs')) return 'drugs';
  if (GRAVE.includes(section) || section === 'pregnancy') return 'risks';
  return section === 'conditions' || section === 'devices' ? 'conditions' : 'rest';
}

/** The form that an empty section offers. */
const ENTRY_FORMS = new Map<string, ChartFormKind>([
  ['allergies', 'allergy'],
  ['drugs', 'drug'],
  ['conditions', 'condition'],
]);

/** The other panels of an overview, which take their places among the sections. */
interface OverviewParts {
  vitals?: ComponentChildren;
  results?: ComponentChildren;
}

interface KeyInformationProps extends OverviewParts {
  sections: readonly KeyInformationSectionView[];
  /** Why entries may be missing. */
  gap?: MissingReason | null;
  /** The path of the record's pages. */
  base?: string;
  /** Absent in a summary, which offers no actions. */
  scope?: ActionScope | undefined;
  /** The authors' names by hex id. */
  names?: Readonly<Record<string, string>> | undefined;
  withheld?: KeyInformationView['withheld'];
  /** Whether the banner is above them, which marks the allergies and directives. */
  hasBanner?: boolean;
}

/**
 * The key information of an open chart. Authors' names load separately, so that they do not delay the
 * entries.
 */
export function ChartKeyInformation(
  props: OverviewParts & {
    chart: ChartLocation;
    view: KeyInformationView;
    sections?: readonly KeyInformationSectionView[];
    /** Whether the page has a notice for the gap in `view.proof`. */
    hasGapNotice?: boolean;
  },
) {
  const { chart, view, hasGapNotice = false } = props;
  // Only the card says that an allergy is kept out of shares.
  const isInBanner =
    showsBanner(chart) && view.banner.allergyEntries?.every((id) => !view.withheld?.includes(id));
  const sections = (props.sections ?? view.sections).filter(
    ({ section }) => section !== 'allergies' || !isInBanner,
  );
  const authors = sections.flatMap(({ lines }) => lines.flatMap((line) => line.authors ?? []));
  const unnamed = ['patient', 'device', ...(chart.reader === 'colleague' ? ['guardian'] : [])];
  const named = authors.filter(({ kind, writer }) => writer !== '' && !unnamed.includes(kind));
  const writers = [...new Set(named.map(({ writer }) => writer))].toSorted();
  const names = useCall('record.listAuthorNames', { writers });
  return (
    <div class="stack">
      {view.hasErasures ? <RemovedEntries chart={chart} /> : null}
      <KeyInformationSections
        sections={sections}
        gap={hasGapNotice && view.proof?.gap !== undefined ? null : view.banner.gap}
        base={chart.base}
        hasBanner={showsBanner(chart)}
        vitals={props.vitals}
        results={props.results}
        withheld={view.withheld}
        scope={view.rights && { ...view.rights, chart }}
        names={names.kind === 'ready' ? names.value : undefined}
      />
    </div>
  );
}

/** The key information of any date, grouped by section. */
export function KeyInformationSections({
  sections,
  gap = null,
  vitals,
  results,
  ...rest
}: KeyInformationProps) {
  // Each empty section normally has its own message. A share omits most sections, so a single message covers
  // all the omitted ones.
  const isPart = sections.some((section) => section.gap === null);
  const unshared = sections.filter((section) => section.gap === 'unshared');
  const seen = sections.flatMap(({ records = [] }) => records);
  const names = listText(unshared.map(({ section }) => formatPhrase({ word: `section.${section}` })));
  const columns = Object.groupBy(
    sections
      .filter((one) => !unshared.includes(one))
      .toSorted((a, b) => rankOf(a) - rankOf(b))
      .flatMap(splitQuotes),
    columnOf,
  );
  const column = (name: keyof typeof columns) =>
    columns[name] && (
      <div key={name} class="holds" data-column={name}>
        {columns[name].map((view) =>
          isOnlyCounts(view) ? (
            <Disclosure
              key="other"
              label={t('record.not-listed')}
              lines={view.lines.map(({ text }) => formatPhrase(text))}
            />
          ) : (
            <Section key={view.section} view={view} seen={seen} hasRoom={name === 'wide'} {...rest} />
          ),
        )}
      </div>
    );
  return (
    <div class="key-information stack">
      {gap === null || gap === 'unshared' || gap === 'unopened' || !isPart ? null : (
        <p class="soft small">{t(`clinical.gap.rest.${gap}`)}</p>
      )}
      {names === '' ? null : (
        <div class="holds">
          <Notice tone="busy" text={t('record.unshared', { names })} />
        </div>
      )}
      <div class="first-screen stack">
        {vitals}
        <div class={columns.drugs && columns.conditions ? 'chart-columns is-full' : 'chart-columns'}>
          {COLUMNS.map(column)}
        </div>
      </div>
      {results}
      {column('wide')}
      {column('rest')}
    </div>
  );
}

type LineContext = Pick<KeyInformationProps, 'base' | 'scope' | 'names' | 'withheld'> & { hasRoom?: boolean };

/** Sorts a section's remarks into those that stay visible and the reasons why it may be incomplete. */
function splitRemarks({ lines, isPartial, gap, toOpen }: KeyInformationSectionView, isMarkedAbove: boolean) {
  // A count that is a section's only line stays in view, unless the mark has its links.
  const isFolded = lines.length > 1 || (toOpen !== undefined && !isMarkedAbove);
  const doubts = lines.filter(({ kind, text }) => kind === 'omitted' && isFolded && !isOnlyHistory(text));
  return {
    reasons: {
      gap: isPartial && gap === null ? t('clinical.gap.rest.unshared') : '',
      omitted: doubts.map(({ text }) => text),
    },
    // A gap replaces the empty-state message, and the mark replaces the share's warning.
    remarks: lines
      .filter((line) => !line.isItem && !doubts.includes(line) && (gap === null || line.kind !== 'absence'))
      .map((line) =>
        isPartial ? { ...line, text: withoutFirstPhrase(line.text, { word: 'share-incomplete' }) } : line,
      )
      .filter(({ text }) => text !== ''),
  };
}

function withoutInteractionsNote(line: KeyInformationSectionView['lines'][number]) {
  const text = withoutFirstPhrase(line.text, { word: 'interactions-unchecked' });
  return text === '' ? [] : [{ ...line, text }];
}

/** The number of a section's entries and quotes that precede "Show more". */
function shownFirst(section: string, items: KeyInformationSectionView['lines'], hasBanner: boolean): number {
  // The banner names the allergens of every letter, so the older letters make way for the conditions.
  if (section === 'allergies' && hasBanner)
    return items.findIndex(({ table, isNote }) => table && !isNote) + 1 || items.length;
  if (GRAVE.includes(section) || section === 'drugs' || section === 'drugs-quoted') return items.length;
  if (section !== 'conditions') return SHOWN_FIRST.below;
  // The problem lists of older letters would push the results far down.
  const newest = items.find(({ table, isNote }) => table && !isNote)?.record;
  const end = newest ? items.findLastIndex(({ record }) => record === newest) + 1 : items.length;
  return Math.min(end, SHOWN_FIRST.above);
}

/** `seen`: the entries of the whole medication list. */
function Section({
  view,
  seen,
  hasBanner = false,
  ...context
}: LineContext & { view: PlacedSection; seen: string[]; hasBanner?: boolean }) {
  const { base, scope } = context;
  const { section, lines, gap } = view;
  // A colleague may read the conditions through one share, and treat through another.
  const isReadOnly = section.startsWith('conditions') && scope?.writable?.includes('condition') === false;
  const isGrave = GRAVE.includes(section);
  const [isExpanded, setExpanded] = useState(false);
  const items = lines.filter(({ isItem }) => isItem);
  const isMarkedAbove = hasBanner && (section === 'allergies' || section === 'directives');
  const { remarks: stated, reasons } = splitRemarks(view, isMarkedAbove);
  // The medicine form says this when it matters. A summary has no form, so it keeps the remark.
  const remarks = base === undefined ? stated : stated.flatMap(withoutInteractionsNote);
  const { lines: listed, common } = withSources([...items, ...remarks], context.names);
  const lastEntry = listed.findLastIndex(({ kind }) => kind === 'entry');
  const shown = isExpanded ? items.length : shownFirst(section, items, hasBanner);
  const title = formatPhrase({ word: `section.${section}` });
  const form = ENTRY_FORMS.get(section);
  // Only a share's lists have `isPartial`. A colleague adds entries through the menu, if he may.
  const add =
    base === undefined ||
    view.isPartial !== undefined ||
    form === undefined ||
    (form === 'drug' && isStaff()) ||
    gap !== null ||
    items.length > 0 ? null : (
      <Link to={formPath(base, form)} label={`${t('clinical.add')}: ${title}`}>
        {t('clinical.add')}
      </Link>
    );
  const actions =
    section === 'drugs' && scope?.canReview && seen.length > 0 ? (
      <span class="held-actions no-print">
        {add}
        <ConfirmMedication scope={scope} seen={seen} />
      </span>
    ) : section === 'drugs-quoted' && scope && items.length > 0 ? (
      <span class="held-actions no-print">
        <ChangeLinks scope={scope} kind="medicine" name={title} />
      </span>
    ) : (
      add
    );
  return (
    <Panel
      title={view.isWide ? t('record.quote.continued', { title }) : title}
      actions={actions}
      icon={SECTION_ICONS.get(section) ?? 'other'}
    >
      {gap === null ? null : <p>{t(`clinical.gap.${gap}`)}</p>}
      {isMarkedAbove ? null : <IncompleteMark {...reasons} toOpen={view.toOpen} base={base} />}
      {items.length + remarks.length === 0 ? null : (
        <ul
          class="held"
          data-section={section}
          data-grave={
            isGrave && items.some(({ isNote, table }) => !isNote && !table?.isEmpty) ? '' : undefined
          }
        >
          {listed.map((line, i) => (
            <Fragment key={lineKey(listed, i)}>
              <li
                data-kind={line.kind}
                data-correction={line.isCorrection ? '' : undefined}
                class={line.isItem && i >= shown ? 'print-only' : undefined}
              >
                {line.kind === 'warning' ? <Icon name={section === 'drugs' ? 'info' : 'warning'} /> : null}
                <Line line={line} section={section} {...context} scope={isReadOnly ? undefined : scope} />
              </li>
              {i === lastEntry && common !== '' && (
                <li data-kind="source">
                  <span class="sentence">{common}</span>
                </li>
              )}
            </Fragment>
          ))}
        </ul>
      )}
      {items.length <= shown ? null : (
        <Button kind="quiet" onClick={() => setExpanded(true)}>
          {t('design.table.more', { count: items.length - shown })}
        </Button>
      )}
      {view.isContinued && (
        <p class="small">
          <b>{t('record.quote.below')}</b>
        </p>
      )}
    </Panel>
  );
}

/** A line keeps its key, and so its focus and its open dialog, when a reload puts another entry above it. */
function lineKey(lines: KeyInformationSectionView['lines'], at: number): string {
  const record = lines[at]?.record;
  return `${record} ${lines.slice(0, at).filter((one) => one.record === record).length}`;
}

/** One entry, with its author and the actions available to the reader. */
function Line(props: LineContext & { line: SourcedLine; section: string }) {
  const { line, base, scope, withheld = [], section } = props;
  const { source, head, record, isItem, entryKind, isCorrection, table, merged = [record] } = line;
  const text =
    section === 'allergies' && !isCorrection && isItem ? withoutRecordedDate(line.text) : line.text;
  const href = record === '' || base === undefined ? undefined : `${base}/records/${record}`;
  const isTaken = section === 'drugs' && !isCorrection;
  const keptOut = merged.filter((id) => withheld.includes(id)).length;
  return (
    <>
      {table ? (
        <Quote
          quote={table}
          hasRoom={props.hasRoom === true}
          href={href}
          scope={table.records.some((id) => withheld.includes(id)) ? undefined : scope}
        />
      ) : href === undefined ? (
        <span class={isItem ? undefined : 'sentence'}>
          <LineText {...line} {...{ text, isTaken }} />
        </span>
      ) : (
        <a href={href}>
          <LineText {...line} {...{ text, isTaken }} />
        </a>
      )}
      {line.authors === undefined && source === '' ? null : (
        <div class="held-meta">
          {source === '' ? null : <span class="sentence">{source}</span>}
          {keptOut === 0 ? null : (
            <Tag>{t(keptOut < merged.length ? 'sharing.withheld.partly' : 'sharing.withheld')}</Tag>
          )}
          {scope === undefined || record === '' ? null : (
            <span class="held-actions no-print">
              {entryKind && writesAsClinician(scope.chart) && (
                <ChangeLinks {...{ scope, record }} kind={entryKind} name={formatPhrase(head ?? text)} />
              )}
              {isCorrection && (
                <CorrectionAnswers
                  {...{ scope, record }}
                  text={formatPhrase(text)}
                  medicine={section.startsWith('drugs') ? formatPhrase(head ?? text) : undefined}
                />
              )}
            </span>
          )}
        </div>
      )}
    </>
  );
}

/** The time at which an allergy was typed in changes no decision, and is on the entry's page. */
function withoutRecordedDate(text: Phrase): Phrase {
  if (typeof text === 'string' || !('length' in text)) return text;
  const at = text.findIndex((part) => typeof part === 'object' && 'word' in part && part.word === 'recorded');
  // The date follows its separator.
  return at > 0 ? text.toSpliced(at - 1, 2) : text.map(withoutRecordedDate);
}

/** Emphasises the name, or the dose of a medicine that is being taken. */
function LineText(
  line: Pick<KeyInformationSectionView['lines'][number], 'text' | 'head' | 'medicine'> & { isTaken: boolean },
) {
  const [text, head] = [formatPhrase(line.text), formatPhrase(line.head ?? '')];
  if (line.medicine !== undefined)
    return (
      <span class="medicine">
        <MedicineName line={line.medicine} isTaken={line.isTaken}>
          {head}
        </MedicineName>{' '}
        <MedicineDose line={line.medicine} isTaken={line.isTaken} />
      </span>
    );
  // Search for the name, because an Arabic line begins with a direction mark.
  const start = text.indexOf(head);
  if (head === '' || start === -1) return <>{text}</>;
  const [, comma, rest] = /^([,:،] )?(.*)$/s.exec(text.slice(start + head.length)) ?? [];
  return (
    <>
      {text.slice(0, start)}
      <b>{head}</b>
      {comma}
      <span class={comma === ', ' ? 'held-rest' : undefined}>{rest}</span>
    </>
  );
}
