/** Which entries and documents would read as current if a stop or a revocation were missing. */
import { fhirDateStartMs } from '../../datatypes/date.ts';
import { isSaidIn } from '../../datatypes/repetition.ts';
import { changeOf } from '../../identity/clinical-change.ts';
import { isListEntry } from '../../filing.ts';
import { isDirective, mentionsResuscitation } from '../../meaning/directive.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { ownWishesOf } from '../../identity/own-statement.ts';
import { isDoNotPerform } from '../../meaning/status.ts';
import { objectsOf, type Resource } from '../../resource.ts';
import { displayResource } from '../display-resource.ts';
import { documentSections, isDocument } from './document-sections.ts';
import { groupByName, type Entry } from './entry.ts';
import { findStopped, isOpenMedication } from './medication-list.ts';

const isMedicine = ({ resourceType }: Resource): boolean =>
  /^Medication(?:Request|Statement)$/.test(resourceType);

const entryOf = (resource: Resource, context: RecordContext): Entry => ({
  resource,
  display: displayResource(resource, context),
});

/** Whether a resource says that something is over, paused or was never true. */
export const isClosed = (resource: Resource, context: RecordContext): boolean =>
  ['on-hold', 'inactive'].includes(String(resource['status'])) ||
  ['ended', 'excluded', 'not-done', 'void'].includes(displayResource(resource, context).standing);

const replacedBy = (resource: Resource): unknown[] =>
  ['priorPrescription', 'replaces'].flatMap((member) => objectsOf(resource[member]));

/** Whether `findEnded` can find anything for this resource, in any chart. */
export const mayEnd = (resource: Resource, context: RecordContext): boolean =>
  isDirective(resource) ||
  replacedBy(resource).length > 0 ||
  (isListEntry(resource) && (isClosed(resource, context) || changeOf(resource) !== undefined));

/** The resources of the context that `resource` ends, apart from its own earlier versions. */
export function findEnded(resource: Resource, context: RecordContext): Resource[] {
  if (!mayEnd(resource, context)) return [];
  const ending = entryOf(resource, context);
  if (ending.display.standing === 'void') return [];
  const others = (isWanted: (one: Resource) => boolean): Entry[] =>
    context.resources
      .filter((one) => one !== resource && !context.isSuperseded(one) && isWanted(one))
      .map((one) => entryOf(one, context));
  const ended = isMedicine(resource)
    ? findStopped(
        ending,
        others((one) => isMedicine(one) && isDoNotPerform(one) === isDoNotPerform(resource)),
        context,
      )
    : others(
        isDirective(resource) ? isDirective : (one) => one.resourceType === resource.resourceType,
      ).filter((open) => !isClosed(open.resource, context) && revokes(ending, open, context));
  const replaced = replacedBy(resource)
    .flatMap((link) => context.resolve(link, resource) ?? [])
    .filter((one) => !isMedicine(one) || isOpenMedication(entryOf(one, context), context));
  // A clinician stops a medicine that only a document lists by its name.
  const isByName = isMedicine(resource) && changeOf(resource) !== undefined;
  const listing = isByName ? others(isDocument).filter((document) => lists(document, ending, context)) : [];
  return [...replaced, ...[...ended, ...listing].map((entry) => entry.resource)];
}

function revokes(ending: Entry, open: Entry, context: RecordContext): boolean {
  // A patient's own wishes stand beside an order, whatever they say.
  if (ownWishesOf(ending.resource) && !ownWishesOf(open.resource)) return false;
  const [endMs, openMs] = [ending, open].map(({ display }) =>
    fhirDateStartMs(display.time?.end ?? display.time?.start),
  );
  if (endMs !== undefined && openMs !== undefined && endMs < openMs) return false;
  // Any later wish about resuscitation replaces an earlier one.
  if ([ending, open].every(({ resource }) => isDirective(resource) && mentionsResuscitation(resource)))
    return true;
  return isClosed(ending.resource, context) && groupByName([ending, open], () => undefined).length === 1;
}

const lists = (document: Entry, { display }: Entry, context: RecordContext): boolean =>
  (documentSections(document.resource, context) ?? []).some(
    (part) => part.section === 'drugs' && part.kind === 'text' && isSaidIn(part.text, display.statement),
  );
