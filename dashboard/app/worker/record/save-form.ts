import type { CallOptions, PhrClient, UploadedRecord, UploadRecord } from '#client/sdk';

/** Forms whose records nobody has acknowledged, as long as their keys are here. */
const open = new WeakMap<PhrClient, Map<string, readonly UploadRecord[]>>();
/** Each may hold a document of 8 MB. */
const OPEN_MAX = 8;

/**
 * Saves what a form says. Saved again after a lost answer it is the same record, byte for byte, and so there once: made anew it
 * would have another id and time.
 * @param form everything that the person put in
 */
export async function saveForm(
  client: PhrClient,
  form: { readonly patient: Uint8Array; readonly input: unknown },
  make: () => readonly UploadRecord[],
  options: CallOptions,
): Promise<UploadedRecord[]> {
  const forms = open.get(client) ?? new Map<string, readonly UploadRecord[]>();
  open.set(client, forms);
  const key = JSON.stringify([form.patient.join(), form.input]);
  const records = forms.get(key) ?? make();
  forms.set(key, records);
  const [oldest] = forms.keys();
  if (forms.size > OPEN_MAX && oldest !== undefined) forms.delete(oldest);
  const uploaded = await client.records.upload({ patient: form.patient, records }, options);
  forms.delete(key);
  return uploaded;
}
