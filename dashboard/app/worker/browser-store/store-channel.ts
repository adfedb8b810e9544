/** Carries the worker's storage requests to the page. */
import type { StoreRequest } from '#client/sdk';
import { connectDatabase, type StoreName } from './database.ts';

export interface StoreQuestion {
  kind: 'store';
  id: number;
  request: Parameters<StoreRequest<StoreName>>;
}

export interface StoreAnswer {
  kind: 'stored';
  id: number;
  result?: unknown;
  hasFailed?: true;
}

/** @returns the receiver of the page's answers */
export function openStoreChannel(send: (question: StoreQuestion) => void): (answer: StoreAnswer) => void {
  const waiting = new Map<number, (answer: StoreAnswer) => void>();
  let lastId = 0;
  connectDatabase(async <T>(...request: StoreQuestion['request']): Promise<T> => {
    const id = ++lastId;
    send({ kind: 'store', id, request });
    const { result, hasFailed } = await new Promise<StoreAnswer>((resolve) => void waiting.set(id, resolve));
    waiting.delete(id);
    if (hasFailed) throw new Error('storage failed');
    return result as T;
  });
  return (answer) => waiting.get(answer.id)?.(answer);
}
