/** Works out what a message changes in one patient's record. The listener and the file import share this. */
import { toBase64 } from '../fhir/attachment.ts';
import { at, objectsOf, type Resource } from '../resource.ts';
import { applyAdt } from './apply-adt.ts';
import { OrderMerge } from './apply-order.ts';
import type { ChartDraft } from './chart-draft.ts';
import { derivedId, instant } from './datatypes.ts';
import type { PatientMessage } from './message.ts';
import { HL7_ORIGINAL_SYSTEM } from './names.ts';

/**
 * @param isConfirmed a person has decided that the message wins over a result that may be newer, or a recorded death
 * @throws Hl7Conflict, after which the draft must be dropped
 */
export function applyMessage(draft: ChartDraft, message: PatientMessage, isConfirmed = false): void {
  const { type, event, sender, orders, recorded, original, unconverted } = message;
  const adt = type === 'ADT' ? applyAdt(draft, message, isConfirmed) : undefined;
  const reports = orders.map((order) => new OrderMerge(draft, order, message, isConfirmed).apply());
  const id = derivedId(draft.subject, message.digest);
  const omitted = unconverted.length === 0 ? '' : `. Not added to the record: ${unconverted.join(', ')}`;
  const document = draft.get(`DocumentReference/${id}`) ?? {
    resourceType: 'DocumentReference',
    id,
    extension: adt?.extension,
    status: 'current',
    type: {
      coding: [{ system: HL7_ORIGINAL_SYSTEM, code: omitted === '' ? 'converted' : 'partly-converted' }],
      text: 'Original HL7 message',
    },
    category: [{ coding: [{ system: HL7_ORIGINAL_SYSTEM, code: orders[0]?.category ?? 'encounter' }] }],
    subject: { reference: draft.subject },
    date: instant(recorded),
    description: `${type} ${event}${sender && ` from ${sender}`}${omitted}`,
    content: [
      {
        attachment: {
          contentType: 'x-application/hl7-v2+er7',
          data: toBase64(original),
          size: original.length,
        },
      },
    ],
    context: {
      encounter: [{ reference: adt?.encounter }],
      period: { start: orders[0]?.collected },
      related: [...new Set(reports)].map((reference) => ({ reference })),
    },
  };
  draft.put(document);
  const isVoid = (key: unknown): boolean => draft.get(String(key))?.['status'] === 'entered-in-error';
  if (!reports.some(isVoid)) return;
  for (const one of [...draft.stored('DocumentReference'), document]) {
    const related = reportsOf(one);
    if (related.length > 0 && related.every(isVoid)) draft.put({ ...one, status: 'entered-in-error' });
  }
}

const reportsOf = (document: Resource): unknown[] =>
  at(document, 'category', 'coding', 'system') === HL7_ORIGINAL_SYSTEM
    ? objectsOf(at(document, 'context', 'related')).map(({ reference }) => reference)
    : [];
