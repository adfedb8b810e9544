/** Carries the worker's storage requests to the page. */
import type { StoreRequest } from '#client/sdk';
import { connectDatabase, NoStorageError, type StoreName } from './database.ts';

export interface StoreQuestion {
  kind: 'store';
  id: number;
  request: Parameters<StoreRequest<StoreName>>;
}

export interface StoreAnswer {
  kind: 'stored';
  id: number;
  result?: unknown;
  failure?: 'forbidden' | 'failed';
}

/** @returns the receiver of the page's answers */
export function openStoreChannel(send: (question: StoreQuestion) => void): (answer: StoreAnswer) => void {
  const waiting = new Map<number, (answer: StoreAnswer) => void>();
  let lastId = 0;
  connectDatabase(async <T>(...request: StoreQuestion['request']): Promise<T> => {
    const id = ++lastId;
    send({ kind: 'store', id, request });
    const { result, failure } = await new Promise<StoreAnswer>((resolve) => void waiting.set(id, resolve));
    waiting.delete(id);
    if (failure) throw failure === 'forbidden' ? new NoStorageError() : new Error('storage failed');
    return result as T;
  });
  return (answer) => waiting.get(answer.id)?.(answer);
}
