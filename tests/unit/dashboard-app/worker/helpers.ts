import { toHex } from '#crypto';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { categoryOf, clinicalMonthOf, keywordsOf } from '#client/clinical';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';

export const fakeWorkerContext = (client: PhrClient, role = 'patient'): WorkerContext =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: () => undefined,
  }) as unknown as WorkerContext;

export const uploadRecordFixture = (resource: object): UploadRecord => {
  const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
  const bytes = new TextEncoder().encode(JSON.stringify(resource));
  return { resource: bytes, category, month, keywords: keywordsOf(resource, { category, month }) };
};
export const allergyFixture = (text: string, more: object = {}) => ({
  resourceType: 'AllergyIntolerance',
  code: { text },
  ...more,
});
