import { utf8 } from '#crypto';
import { categoryOf } from '../../category.ts';
import { clinicalMonthOf } from '../../clinical-month.ts';
import { HL7_ORIGINAL_SYSTEM } from '../../codes/hl7-names.ts';
import { CONVERSION } from '../../hl7/apply-message.ts';
import { compact } from '../../hl7/datatypes.ts';
import type { StoredForm } from '../../identity/origin.ts';
import { objectsOf, type Resource } from '../../resource.ts';

/** An original as each release imports it. Release 0.3.0 did not mark it, and both 0.3.0 and 0.4.0 knew fewer vital signs. */
export function storedFormsOf(original: Resource): StoredForm[] {
  const extension = objectsOf(original['extension']).filter(({ url }) => url !== CONVERSION.url);
  const category = [{ coding: [{ system: HL7_ORIGINAL_SYSTEM, code: 'laboratory' }] }];
  const isSigns = categoryOf(original) === 'vital-signs';
  return [original, compact({ ...original, extension })]
    .flatMap((form): Resource[] => (isSigns ? [form, { ...form, category }] : [form]))
    .map((form) => ({
      resource: utf8(JSON.stringify(form)),
      category: categoryOf(form),
      month: clinicalMonthOf(form),
    }));
}
