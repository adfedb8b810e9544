import { expect, it } from 'vitest';
import { namesAllergen } from '#client/clinical';

it.each([
  ['Morphine 10 mg', 'Morphine sulfate', true],
  ['Ferrous sulfate', 'Morphine sulfate', false],
  ['Magnesium oxide 400 mg', 'Magnesium intolerance', true],
  ['Calcium carbonate and colecalciferol', 'Calcium carbonate', true],
  ['Lithium carbonate', 'Calcium carbonate', false],
  ['Ramipril', '', false],
])('the list marks %s for an allergy to %s: %s', (medicine, allergen, isMarked) => {
  expect(namesAllergen(medicine, allergen)).toBe(isMarked);
});
