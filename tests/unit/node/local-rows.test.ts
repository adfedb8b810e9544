import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { LOCAL_NAMESPACES } from '../../../node/ledger/local-rows.ts';

/** The files whose rows the node derives again from the chain, its packs or its peers. */
const DERIVING = /node.(?:replication|sync|indexes.(?:directory-lists|record-log)|retention.block-retention)/;
const DERIVED = ['links-of', 'linked-by', 'owners-of', 'erasure-stamps'];

it('lists every namespace that a rebuild could not derive', () => {
  const declared = globSync(join(import.meta.dirname, '../../../node/**/*.ts'))
    .filter((file) => !DERIVING.test(file))
    .map((file) => readFileSync(file, 'utf8'))
    .filter((source) => /LedgerStore|ChainReaderStore|PrivateRow|NAMESPACE/.test(source))
    .flatMap((source) =>
      Array.from(
        source.matchAll(/^(?:export )?const [A-Z_]+(?<!_DIRECTORY) = \[?'([a-z-]+)'(?!, ')/gm),
        ([, name]) => name,
      ),
    );
  expect(new Set(declared)).toEqual(new Set([...LOCAL_NAMESPACES, ...DERIVED]));
});
