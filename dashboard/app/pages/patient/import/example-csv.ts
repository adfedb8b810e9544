/** An example table for people who record readings by hand. */
export const EXAMPLE_CSV = `Date,Time,Systolic (mmHg),Diastolic (mmHg),Pulse,Weight (kg)
2026-03-14,07:30,132,84,68,74.5
2026-03-15,07:45,128,80,71,
`;
