import { toHex } from '#crypto';
import { ClientError, versionOf } from '#client/sdk';
import type { OpenedRecord } from '#client/sdk';
import { encodeResource, keyEntryOf, keyEntryResource, parseResource, struckCopyOf } from '#client/clinical';
import type { Authored, KeyEntry, Resource } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { subjectOf } from '../record/chart-access.ts';
import type { Self } from '../record/chart-access.ts';
import { prepared, writtenOf } from '../record/write-records.ts';
import type { Written } from '../record/write-records.ts';
import { openedOf, recordById } from '../record/find-and-open.ts';
import { saveForm } from '../record/save-form.ts';
import { holdsFor } from '../record/key-information.ts';
import { isDoctor, ownerFor } from '../record/resolve-access.ts';
import type { RecordPlace } from '../record/resolve-access.ts';

/** `record`: the one that it corrects; empty for a new entry. */
export interface SaveEntry extends RecordPlace {
  entry: KeyEntry;
}

export async function readEntry(context: WorkerContext, input: RecordPlace): Promise<KeyEntry> {
  const entry = keyEntryOf(
    resourceOf(await recordById(await ownerFor(context, input.patient), input.record)),
  );
  if (entry === undefined) throw new ClientError('not-found', { what: 'entry' });
  return entry;
}

export const resourceOf = ({ resource }: OpenedRecord): Resource => parseResource(resource);

const SECTIONS = { allergy: 'allergies', condition: 'conditions', drug: 'drugs' } as const;

/** Whether the record has any of this kind: then nobody says that none is known. */
export async function hasEntries(
  context: WorkerContext,
  { patient, kind }: { patient: string; kind: KeyEntry['kind'] },
): Promise<boolean> {
  const { sections } = await holdsFor(await ownerFor(context, patient));
  const found = sections.find(({ section }) => section === SECTIONS[kind]);
  return found === undefined || found.gap !== null || found.lines.some(({ isItem }) => isItem);
}

export async function saveEntry(context: WorkerContext, input: SaveEntry): Promise<Written> {
  const self = await ownerFor(context, input.patient);
  const { client, options } = self;
  const by = {
    id: crypto.randomUUID(),
    subject: subjectOf(self),
    author: toHex(client.keys.id),
    isProfessional: isDoctor(context),
    now: new Date().toISOString(),
  };
  if (input.record !== '') {
    const before = await recordById(self, input.record);
    return replace(self, before, keyEntryResource(input.entry, by, resourceOf(before)));
  }
  const make = () => {
    const resource = keyEntryResource(input.entry, by);
    // Checked by the schema of its type.
    const bytes = encodeResource(resource as unknown as Authored<'Condition'>);
    // Filed under today, when it holds: under the month of its onset, a running share would miss an allergy since 2010.
    return [prepared(self, { bytes, resource, month: by.now.slice(0, 7) })];
  };
  const [written] = await saveForm(client, { patient: self.patient, input: input.entry }, make, options);
  return writtenOf(self, written);
}

/** It stays readable, and counts for nothing any more. */
export async function strikeOut(context: WorkerContext, input: RecordPlace): Promise<Written> {
  const self = await ownerFor(context, input.patient);
  const before = await recordById(self, input.record);
  const stored = resourceOf(before);
  const lastUpdated = new Date().toISOString();
  return replace(
    self,
    before,
    struckCopyOf(stored, { resourceType: stored.resourceType, meta: { lastUpdated } }),
  );
}

/** A new version in the place of the old one: whoever may read that reads this. `period`: where its date has changed. */
export async function replace(
  self: Self,
  before: OpenedRecord,
  resource: Resource,
  period = before.hit.compartment.period,
): Promise<Written> {
  const { client, patient, options } = self;
  const hit = { ...before.hit, compartment: { ...before.hit.compartment, period } };
  const version = versionOf({ hit }, resource, toHex(client.keys.id));
  const [written] = await client.records.upload({ patient, records: [version] }, options);
  const opened = openedOf(self);
  if (written !== undefined)
    opened.set(toHex(before.hit.recordId), {
      ...before,
      hit: { ...before.hit, amendedBy: written.recordId },
    });
  return writtenOf(self, written);
}

/** Whether what was just saved has not reached the patient's emergency summary. */
export async function missesSummary(context: WorkerContext, input: { patient: string }): Promise<boolean> {
  const { client, patient, options } = await ownerFor(context, input.patient);
  return (await client.emergencies.summaryStatus(patient, options)) === 'behind';
}
