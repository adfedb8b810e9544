/**
 * Words one version for the printable page. Each is rendered once, with only the entries that it refers to, and always
 * in full: a dose that was corrected later must stay legible.
 */
import {
  at,
  attachedLetter,
  attachedText,
  attachmentsIn,
  compositionLetter,
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  escapeMarkup,
  extensionOf,
  findVersions,
  drugKeyOf,
  haveOneSource,
  namesOtherDrug,
  headPhrase,
  isObject,
  mayCollide,
  notedValuePhrase,
  objectsOf,
  originOf,
  parseReference,
  referencesIn,
  renderPhrase,
  textOf,
  timePhrase,
  unshownElements,
  authorshipOf,
  type JsonObject,
  type Letter,
  type Phrase,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { FILE_MANIFEST_TYPE, FILE_PART_TYPE, fileInUrl } from '#client/sdk';
import type { VersionRow } from './catalogue.ts';
import type { PatientDirectory } from './patient-directory.ts';

export interface ShownVersion {
  /** Empty for a record that only carries part of an upload. */
  readonly html: string;
  /** The ids of the uploads that it refers to, which may arrive later. */
  readonly uploads: readonly string[];
  /** False while it needs an entry that the archive lacks, which may arrive later too. */
  readonly isFinal: boolean;
  /** The ids of the versions whose values it prints as its own, such as a report's results. */
  readonly results?: readonly string[];
}

const REFERENCES_MAX = 64;
const NAMESAKES_MAX = 16;
const BUNDLE_DEPTH_MAX = 2;
/** Longer texts are only linked, or one of them would fill hundreds of sheets. */
const INLINE_CHARACTERS_MAX = 200_000;
const MEDICINE_ELSEWHERE = 'a medicine named in an entry that is not in this archive';

/** Users' text, isolated so that its direction marks cannot reorder what surrounds it. */
export const literal = (text: string): string =>
  `<bdi>${escapeMarkup(text.replaceAll(/[\u202A-\u202E\u2066-\u2069]/g, ''))}</bdi>`;

export const fileLink = (path: string): string =>
  `<p class="file">File: <a href="${path}" download>${path}</a></p>`;

/** Also writes the files that the version has inline, under their own types. */
export function showVersion(directory: PatientDirectory, row: VersionRow, known: Resource): ShownVersion {
  if (row.mediaType === FILE_PART_TYPE || row.mediaType === FILE_MANIFEST_TYPE)
    return { html: '', uploads: [], isFinal: true };
  const resource = directory.resourceOf(row);
  if (resource === undefined) return { html: otherContent(directory, row), uploads: [], isFinal: true };
  const contained = resourcesIn(resource);
  const attachments = contained.flatMap((one) => (one.resourceType === 'Binary' ? one : attachmentsIn(one)));
  const links = attachments.flatMap(({ contentType, data }, i) => {
    if (typeof data !== 'string') return [];
    const path = `files/${row.id}${i === 0 ? '' : `-${i}`}${extensionOf(textOf(contentType) ?? '')}`;
    directory.files.write(directory.pathOf(path), [Buffer.from(data, 'base64')]);
    return fileLink(path);
  });
  const versionIds = targetsOf(directory, row, resource);
  const direct = [...versionIds.keys()];
  // A medicine may be named only by its ingredients.
  const ingredients = direct.flatMap((one) =>
    one.resourceType === 'Medication' ? [...targetsOf(directory, row, one).keys()] : [],
  );
  const targets = [...direct, ...ingredients];
  const uploads = attachments.flatMap(({ url }) => fileInUrl(textOf(url) ?? '') ?? []);
  try {
    const context = createRecordContext([...targets, ...contained], { known, nowMs: row.timeMs });
    const texts = contained.map((one) => resourceHtml(one, context));
    const isFinal = !contained.some((one) => lacksMedicine(one, context) || lacksMembers(one, context));
    const html = [...texts, ...attachments.map(attachmentHtml), ...links].join('');
    const results = contained
      .flatMap((one) => resultsOf(one).map((member) => context.resolve(member, one)))
      .flatMap((result) => (result && versionIds.get(result)) ?? []);
    return { html, uploads, isFinal, ...(results.length > 0 && { results }) };
  } catch {
    // One entry that the display rules cannot read must not keep the rest of the archive from being written.
    return {
      html: `<p>This entry cannot be shown here.</p>${fileLink(row.path)}${links.join('')}`,
      uploads,
      isFinal: true,
    };
  }
}

/** Pairs of an older and a newer version: by the ledger's link, or by an id that a source has sent again. */
export function successionsOf(
  directory: PatientDirectory,
  row: VersionRow,
): [older: string, newer: string][] {
  const { catalogue, id: patient } = directory;
  const find = (condition: string, value: string | null): VersionRow[] =>
    catalogue.all<VersionRow>(`SELECT * FROM versions WHERE ${condition} AND +patient = ?`, value, patient);
  const linked = [
    ...find('record = ?', row.previous).map(({ id }): [string, string] => [id, row.id]),
    ...find('previous = ?', row.record).map(({ id }): [string, string] => [row.id, id]),
  ];
  const namesakes = newestBy(directory, 'key', row.key, Number.MAX_SAFE_INTEGER).toReversed();
  if (namesakes.length < 2) return linked;
  const resources = namesakes.map((one) => directory.resourceOf(one));
  const { successors } = findVersions(resources.filter((one) => one !== undefined));
  const repeated = namesakes.flatMap(({ id }, i): [string, string][] => {
    const successor = successors.get(resources[i]);
    const newer = successor && namesakes[resources.indexOf(successor)];
    return newer ? [[id, newer.id]] : [];
  });
  return [...linked, ...repeated];
}

const newestBy = (
  { catalogue, id }: PatientDirectory,
  column: 'key' | 'fullUrl',
  value: string | null,
  untilMs: number,
): VersionRow[] =>
  catalogue.all<VersionRow>(
    `SELECT * FROM versions WHERE patient = ? AND ${column} = ? AND timeMs <= ?
      ORDER BY timeMs DESC, sequence DESC LIMIT ${NAMESAKES_MAX}`,
    id,
    value,
    untilMs,
  );

/** The entries that a version refers to, as they were when it was written, or else as they came later, each with its version's id. */
function targetsOf(directory: PatientDirectory, row: VersionRow, resource: Resource): Map<Resource, string> {
  const references = [...new Set(referencesIn(resource))].slice(0, REFERENCES_MAX);
  const rows = references.flatMap((reference) => {
    const { key, type } = parseReference(reference);
    const [column, value] = type === undefined ? (['fullUrl', reference] as const) : (['key', key] as const);
    const earlier = newestBy(directory, column, value, row.timeMs);
    return earlier.length > 0 ? earlier : newestBy(directory, column, value, Number.MAX_SAFE_INTEGER);
  });
  const others = new Map(
    rows.filter(({ key }) => key === null || key !== row.key).map((one) => [one.id, one]),
  );
  others.delete(row.id);
  const targets = [...others.values()].toReversed().flatMap((one): [Resource, string][] => {
    const target = directory.resourceOf(one);
    const mayBeOtherDrug =
      target?.resourceType === 'Medication' &&
      (isOutdated(directory, one, row.timeMs) ||
        (isNamesake(resource, target) && !isNamedDrug(directory, row, resource, target)));
    return target === undefined || mayBeOtherDrug ? [] : [[target, one.id]];
  });
  return new Map(targets);
}

/** Whether a version had been corrected by this time, and the archive lacks the last of those corrections. */
function isOutdated(directory: PatientDirectory, { record }: VersionRow, timeMs: number): boolean {
  const { catalogue } = directory;
  if ((catalogue.eventMs(record, 'corrected') ?? Infinity) > timeMs) return false;
  const next = catalogue.one<VersionRow>('SELECT * FROM versions WHERE previous = ?', record);
  return next === undefined || isOutdated(directory, next, timeMs);
}

/** Whether only a source's own id links the two. A chart would prefer the entry's own source, which an archive may lack. */
function isNamesake(entry: Resource, target: Resource): boolean {
  const key = `Medication/${textOf(target['id'])}`;
  const reference = referencesIn(entry)
    .map((one) => parseReference(one))
    .find((one) => one.key === key);
  if (reference === undefined || !mayCollide(key) || haveOneSource(entry, target)) return false;
  const [own, other] = [originOf(entry), originOf(target)];
  return (reference.server ?? own.server ?? own.fileId) !== (other.server ?? other.fileId);
}

/** Whether an entry's own file had this drug, or the entry was written here and so may refer to any in the chart. */
function isNamedDrug(
  directory: PatientDirectory,
  row: VersionRow,
  entry: Resource,
  target: Resource,
): boolean {
  const origin = originOf(entry);
  if (origin.drug === undefined)
    return (origin.file ?? origin.fileId) === undefined && hasFirstVersion(directory, row);
  const drug = drugKeyOf(target);
  return drug !== undefined && !namesOtherDrug(origin, { drug });
}

function hasFirstVersion({ catalogue }: PatientDirectory, { record }: VersionRow): boolean {
  const sql = `WITH RECURSIVE earlier (record) AS (
    SELECT ? UNION SELECT previous FROM earlier JOIN versions USING (record))
    SELECT 1 FROM earlier WHERE record IS NULL`;
  return catalogue.one(sql, record) !== undefined;
}

const resourcesIn = (resource: Resource, depth = 0): Resource[] =>
  resource.resourceType === 'Bundle' && depth < BUNDLE_DEPTH_MAX
    ? objectsOf(resource['entry']).flatMap(({ resource: one }) =>
        isObject(one) && typeof one['resourceType'] === 'string'
          ? resourcesIn(one as Resource, depth + 1)
          : [],
      )
    : [resource];

const wordsOf = (phrase: Phrase): string => renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);

/** Whether a medicine has no name here, because an entry that it refers to is absent. That name is another writer's. */
function lacksMedicine(resource: Resource, context: RecordContext): boolean {
  const reference = resource['medicationReference'];
  const text = textOf(at(reference, 'reference'));
  if (text === undefined) return false;
  if (wordsOf(displayResource(resource, context).statement) !== ENGLISH_DISPLAY_MESSAGES.unnamed)
    return false;
  const medication = context.resolve(reference, resource);
  if (medication === undefined) return !text.startsWith('#');
  return referencesIn(medication).some((one) => !context.resolve(one, medication));
}

const resultsOf = ({ result, hasMember }: Resource): JsonObject[] => [
  ...objectsOf(result),
  ...objectsOf(hasMember),
];

/** Whether a report, a panel or a list consists of entries that cannot be found for it. */
const lacksMembers = (resource: Resource, context: RecordContext): boolean =>
  [resource['result'], resource['hasMember'], objectsOf(resource['entry']).map(({ item }) => item)]
    .flatMap((some) => objectsOf(some))
    .some((member) => context.candidatesFor(member, resource).length === 0);

function resourceHtml(resource: Resource, context: RecordContext): string {
  if (resource.resourceType === 'Binary') return '';
  const whole = displayResource(resource, context);
  const display = lacksMedicine(resource, context) ? { ...whole, statement: MEDICINE_ELSEWHERE } : whole;
  const [value, time] = [wordsOf(notedValuePhrase(display)), wordsOf(timePhrase(display.time))];
  const letter = resource.resourceType === 'Composition' ? compositionLetter(resource) : undefined;
  const rest = unshownElements(resource, resource, context).map(
    ({ label, text }) => `${literal(label)}: ${literal(text)}`,
  );
  return [
    `<p><b>${literal(wordsOf(headPhrase(display)))}</b>`,
    time === '' ? '' : `, ${literal(time)}`,
    authorshipOf(resource)?.isImported ? ' (imported)' : '',
    '</p>',
    value === '' ? '' : textHtml(value),
    letter ? letterHtml(letter) : '',
    lacksMembers(resource, context)
      ? '<p>It lists entries that are not shown here, or not in this archive.</p>'
      : '',
    rest.length === 0 ? '' : `<p class="more">${rest.join(' · ')}</p>`,
  ].join('');
}

function attachmentHtml(attachment: JsonObject): string {
  const letter = attachedLetter(attachment);
  if (letter) return letterHtml(letter);
  const text = attachedText(attachment['contentType'], attachment['data']);
  return text === '' ? '' : textHtml(text);
}

const letterHtml = ({ rows }: Letter): string =>
  textHtml(rows.map(({ cells }) => cells.join(' | ')).join('\n'));

const textHtml = (text: string): string =>
  text.length > INLINE_CHARACTERS_MAX
    ? '<p>This text is too long to print here. Open its file.</p>'
    : `<p class="text" dir="auto">${escapeMarkup(text)}</p>`;

/** A record that is not FHIR. An empty one only marks an erasure for later imports. */
function otherContent(directory: PatientDirectory, row: VersionRow): string {
  const bytes = directory.read(row);
  if (bytes?.length === 0) return '';
  const isShort = bytes !== undefined && bytes.length <= INLINE_CHARACTERS_MAX;
  const data = isShort ? Buffer.from(bytes).toString('base64') : undefined;
  const heading = `<p><b>Document (${literal(row.mediaType)})</b></p>`;
  return `${heading}${attachmentHtml({ contentType: row.mediaType, data })}${fileLink(row.path)}`;
}
