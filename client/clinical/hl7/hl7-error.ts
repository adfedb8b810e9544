import { CodedError } from '#base';

/** The error conditions of HL7 table 0357 that we report. */
export const HL7_CONDITIONS = {
  'segment-sequence': 100,
  'field-missing': 101,
  'zone-missing': 102,
  'data-type': 102,
  'table-value': 103,
  'too-large': 104,
  'message-type': 200,
  'event-code': 201,
  'processing-id': 202,
  version: 203,
  internal: 207,
} as const;

/** A message that cannot be read. The text names a field and never quotes it, so it may be logged. */
export class Hl7Error extends CodedError<keyof typeof HL7_CONDITIONS> {
  override readonly name = 'Hl7Error';

  constructor(code: Hl7Error['code'], message: string) {
    super(code, { message });
  }
}
