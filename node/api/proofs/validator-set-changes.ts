import { expectBytes, expectList, expectMap, type Backend } from '#crypto';
import { VALIDATORS_MAX } from '#consensus';
import { ValidatorHistory, type Genesis, type SetChange } from '#consensus/ledger';
import { SET_CHANGES_MAX } from '../schemas/ledger.ts';
import { expectProofBytes } from './assert-proof.ts';

/** The `changes` field, to spread into a DAG-CBOR map. It is omitted when there are no changes. */
export function setChangesField(changes: readonly SetChange[]): { changes?: object[] } {
  if (changes.length === 0) return {};
  return {
    changes: changes.map(({ header, certificate, validators }) => ({
      header,
      certificate,
      validators: validators.map(({ id, publicKey }) => [id, publicKey]),
    })),
  };
}

/** Builds the validator history by applying `changes` to the genesis. @throws LedgerError `head-invalid` */
export function buildValidatorHistory(
  backend: Backend,
  genesis: Genesis,
  changes: readonly SetChange[],
): ValidatorHistory {
  const history = new ValidatorHistory(backend, genesis);
  for (const change of changes) history.follow(change);
  return history;
}

/** Returns `['changes']` if the map has that field, and otherwise an empty list. */
export function setChangesFieldKeys(value: unknown): string[] {
  return typeof value === 'object' && value !== null && 'changes' in value ? ['changes'] : [];
}

/**
 * Reads the field of `setChangesField` from a map, checking only its shape.
 * @throws CryptoError `encoding`, ClientError `proof-invalid`
 */
export function parseSetChanges(value: unknown): SetChange[] {
  if (typeof value !== 'object' || value === null || !('changes' in value)) return [];
  return expectList(value.changes, 1, SET_CHANGES_MAX, 'changes').map((one) => {
    const map = expectMap(one, ['header', 'certificate', 'validators'], 'change');
    const validators = expectList(map.validators, 1, VALIDATORS_MAX, 'validators').map((pair) => {
      const [id, publicKey] = expectList(pair, 2, 2, 'validator');
      return { id: expectBytes(id, 32, 'id'), publicKey: expectBytes(publicKey, 32, 'publicKey') };
    });
    return {
      header: expectProofBytes(map.header),
      certificate: expectProofBytes(map.certificate),
      validators,
    };
  });
}
