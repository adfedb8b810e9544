import { DAY_MS } from '#base';
import { isFromMessage } from '../../codes/hl7-names.ts';
import { isXml, readCda } from '../../cda/attached-cda.ts';
import { hasDocumentTag } from '../../fhir/document-index.ts';
import { extractSectionOf } from '../../fhir/extract.ts';
import { at, isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../../resource.ts';
import { conceptName, conceptNames, nonEmptyText } from '../../datatypes/codeable-concept.ts';
import { statusFields, type DisplayRule } from './rule.ts';
import { displayTimeAt, phrasesAt, referenceText } from '../../meaning/element.ts';
import { earlierCreationOf } from '../../meaning/event-date.ts';
import { commentText, narrativeText, normalizeLines, sectionTexts } from '../../datatypes/narrative.ts';
import { OBSERVATION_TIME_MEMBERS, referencedResults, resultStatus, uncheckedWithin } from './observation.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { statusRuleOf } from '../../meaning/status.ts';
import { attachedText } from '../../datatypes/attached-text.ts';
import { reportDetails, resultsOf } from '../../meaning/specimen.ts';
import { joinTexts } from '../../wording/columns.ts';
import { notSaidIn } from '../../datatypes/repetition.ts';

/** Maximum length of inline text. It fits a letter of a few pages; anything longer is opened as a file. */
const FILE_TEXT_LENGTH_MAX = 4_000;

const shortened = (text: string): string =>
  text.length > FILE_TEXT_LENGTH_MAX ? `${text.slice(0, FILE_TEXT_LENGTH_MAX)}…` : text;

/** The sections of a CDA document, each after its title; '' for any other file. */
const letterText = (file: JsonObject): string =>
  shortened(
    (readCda(file)?.sections ?? [])
      .flatMap(({ title, text }) =>
        text === '' ? [] : (nonEmptyText(title === '' ? text : `${title}: ${text}`) ?? []),
      )
      .join('; '),
  );

/** The titles of all attachments, and the content of those that are text files. */
function filesText(attachments: readonly unknown[], ownTitle: Phrase): Phrase {
  const files = attachments.filter(isObject);
  const titles = files
    .flatMap(({ title }) => nonEmptyText(title) ?? [])
    .filter((title) => title !== ownTitle);
  const texts = files.map((file) => {
    const { contentType, data } = file;
    // The markup of a CDA document begins with a header of names and addresses.
    const letter = isXml(file) ? letterText(file) : '';
    if (letter !== '') return letter;
    // A CDA document may hold a whole file in base64.
    const text = attachedText(contentType, data).replaceAll(/JVBERi0[A-Za-z\d+/=\s]+/g, '');
    if (/html|xml/i.test(textOf(contentType) ?? '')) return narrativeText(text);
    return shortened(normalizeLines(text));
  });
  return joinTexts([
    files.length > 1 ? keyedPhrase('files', { count: files.length }) : '',
    ...uniquePhrases([...titles, ...texts]),
  ]);
}

export const documentReferenceRule: DisplayRule = (reference, context) => {
  const { language } = context;
  const description = nonEmptyText(reference['description']);
  const attachments = objectsOf(reference['content']).map(({ attachment }) => attachment);
  const first = nonEmptyText(at(attachments, 'title'));
  // A title entered by a user is also stored as the type's text, and is shown exactly as entered.
  const isTyped = first !== undefined && first === at(reference, 'type', 'text') && first.includes('<');
  const type = isTyped ? first : conceptName(reference['type'], language);
  const title = isEmptyPhrase(type)
    ? (description ?? first ?? joinPhrases(conceptNames(reference['category'], language)))
    : type;
  const dated = { ...reference, date: earlierCreationOf(reference) ?? reference['date'] };
  return {
    kind: 'document',
    ...statusFields(reference),
    statement: isEmptyPhrase(title) ? keyedPhrase('document') : title,
    qualifiers: [
      isEnteredInError(reference) ? '' : resultStatus({ status: reference['docStatus'] }, true),
      objectsOf(reference['relatesTo']).some(({ code }) => code === 'appends') ? keyedPhrase('addendum') : '',
      hasDocumentTag(reference, 'date-estimated') ? keyedPhrase('dateEstimated') : '',
    ],
    value: joinPhrases([description === title ? '' : description, filesText(attachments, title)]),
    time: displayTimeAt(
      dated,
      isNoteOfVisit(dated) ? ['date'] : ['context.period', 'date', 'created', 'indexed'],
      language,
    ),
  };
};

/** How long after a visit its note may be written. A later date is only that of its transfer from an older system. */
const AFTER_VISIT_MS = 30 * DAY_MS;

/** Whether another system's note states a date within or soon after its visit. A message's date may be that of its sending. */
function isNoteOfVisit(note: JsonObject): boolean {
  const [start, end = start] = ['start', 'end'].map((side) => textOf(at(note, 'context', 'period', side)));
  const dateMs = Date.parse(textOf(note['date']) ?? '');
  return (
    /^text\/(?:plain|html)/i.test(textOf(at(note, 'content', 'attachment', 'contentType')) ?? '') &&
    !textOf(note['id'])?.startsWith('d-') &&
    !isFromMessage(note) &&
    dateMs > Date.parse(start ?? '') &&
    dateMs <= Date.parse(end ?? '') + AFTER_VISIT_MS
  );
}

export const mediaRule: DisplayRule = (media, context) => ({
  kind: 'document',
  ...statusFields(media),
  statement: joinPhrases([...phrasesAt(media, 'type', context), ...phrasesAt(media, 'view', context)]),
  qualifiers: phrasesAt(media, 'bodySite', context),
  value: filesText([media['content']], ''),
  time: displayTimeAt(media, ['created', 'issued'], context.language),
});

/**
 * A title with its dates formatted for display. The document's own date is dropped, since every line already
 * ends with it.
 */
function titleOf(title: string, date: unknown): Phrase {
  const end = ` as of ${textOf(date)?.slice(0, 10) ?? ''}`;
  return (title.endsWith(end) ? title.slice(0, -end.length) : title)
    .split(/(?<!\d)(\d{4}-\d\d-\d\d)(?!\d)/)
    .map((part, i) => (i % 2 === 0 ? part : { date: part }));
}

/** Whether a section is represented by its entries. Its narrative is shown only if they are missing. */
const isSaidByEntries = (section: JsonObject, composition: JsonObject, context: RecordContext): boolean => {
  const entries = objectsOf(section['entry']);
  return entries.length > 0 && entries.every((entry) => context.resolve(entry, composition) !== undefined);
};

export const compositionRule: DisplayRule = (composition, context) => {
  const title = nonEmptyText(composition['title']);
  const type = extractSectionOf(composition)
    ? keyedPhrase('extract')
    : conceptName(composition['type'], context.language);
  const sections = objectsOf(composition['section']);
  const texts = sectionTexts(sections, (section) => !isSaidByEntries(section, composition, context));
  const isSaid =
    texts.length > 0 || sections.some((section) => isSaidByEntries(section, composition, context));
  const authors = objectsOf(composition['author']).map((one) => referenceText(one, composition, context));
  return {
    kind: 'document',
    ...statusFields(composition),
    statement: title === undefined ? type : titleOf(title, composition['date']),
    qualifiers: authors.map((author) => (isEmptyPhrase(author) ? '' : keyedPhrase('by', { author }))),
    value: joinPhrases(isSaid ? texts : [narrativeText(composition['text'])], '; '),
    time: displayTimeAt(composition, ['date'], context.language),
  };
};

/** Displays a document Bundle by its own title and date. */
export const bundleRule: DisplayRule = (bundle, context) => {
  const composition = objectsOf(bundle['entry'])
    .flatMap(({ resource }) => objectsOf(resource))
    .find((resource) => resourceTypeOf(resource) === 'Composition');
  if (composition === undefined)
    return { kind: 'document', statement: conceptName(bundle['type'], context.language) };
  const draft = compositionRule(composition, context);
  return {
    ...draft,
    qualifiers: [statusRuleOf(composition).aside ?? '', ...(draft.qualifiers ?? [])],
    value: '',
  };
};

export const reportRule: DisplayRule = (report, context) => {
  const { language } = context;
  const status = statusFields(report);
  const details = reportDetails(report, context);
  const results = referencedResults(report['result'], report, context, details);
  const said = joinPhrases([
    commentText(report['conclusion'], nonEmptyText),
    ...uniquePhrases(conceptNames(report['conclusionCode'], language)),
  ]);
  const forms = filesText(objectsOf(report['presentedForm']), '');
  const statement = conceptName(report['code'], language);
  const hasResults = results.some(({ name, value }) => !isEmptyPhrase(name) && !isEmptyPhrase(value));
  const isSilent = isEmptyPhrase(said) && isEmptyPhrase(forms) && !hasResults;
  const isRetracted = results.length === 0 && resultsOf(report, context).some(isEnteredInError);
  // Some systems leave the status `registered` after adding the first finding.
  const isEarly = status.standing === 'planned' && !isSilent;
  const unchecked = uncheckedWithin(report, context);
  return {
    kind: 'document',
    ...(isEarly ? { standing: 'current' } : status),
    statement: isEmptyPhrase(statement) ? joinPhrases(conceptNames(report['category'], language)) : statement,
    qualifiers: [isEarly ? keyedPhrase('preliminary') : '', ...notSaidIn(statement, details)],
    value: joinTexts(
      [
        said,
        forms,
        isSilent && !isRetracted ? narrativeText(report['text']) : '',
        ...notSaidIn(said, phrasesAt(report, 'media.comment', context)),
      ],
      '; ',
    ),
    parts: results.filter(({ value }) => !isEmptyPhrase(value)),
    ...(unchecked && { unchecked }),
    time: displayTimeAt(report, OBSERVATION_TIME_MEMBERS, language),
  };
};

/** Renders questions with their answers and nested questions. */
function answersOf(items: unknown, response: JsonObject, context: RecordContext, depth = 0): Phrase[] {
  if (depth > 8) return [];
  return objectsOf(items).flatMap((item): Phrase[] => {
    const answers = objectsOf(item['answer']);
    const below = (parent: JsonObject): Phrase[] => answersOf(parent['item'], response, context, depth + 1);
    const values = joinPhrases(
      answers.map((answer) => {
        const own = answers.length > 1 ? below(answer) : [];
        return joinPhrases(
          [
            ...phrasesAt(answer, 'value[x]', context, response),
            own.length === 0 ? '' : ['(', joinPhrases(own, '; '), ')'],
          ],
          ' ',
        );
      }),
    );
    const question = nonEmptyText(item['text']) ?? nonEmptyText(item['linkId']) ?? '';
    const inner = [...(answers.length > 1 ? [] : answers), item].flatMap(below);
    if (!isEmptyPhrase(values)) return [[question, ': ', values], ...inner];
    // The heading of a group may say whom or which side its answers are about.
    const isHeaded = inner.length > 0 && nonEmptyText(item['text']) !== undefined;
    return isHeaded ? [[question, ' (', joinPhrases(inner, '; '), ')']] : inner;
  });
}

export const questionnaireRule: DisplayRule = (response, context) => {
  const status = statusFields(response);
  const name = nonEmptyText(at(response, '_questionnaire', 'extension', 'valueString'));
  const form = referenceText(response['questionnaire'], response, context);
  return {
    kind: 'document',
    ...status,
    statement: name ?? (isEmptyPhrase(form) ? keyedPhrase('questionnaire') : form),
    value: joinPhrases(answersOf(response['item'], response, context), '; '),
    time: displayTimeAt(response, ['authored'], context.language),
  };
};
