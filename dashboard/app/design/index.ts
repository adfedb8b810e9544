/**
 * The components that every page is built from. They receive translated text, and know nothing about roles.
 */
export { Button, Link, type ButtonKind } from './button.tsx';
export { CopyCode } from './copy-code.tsx';
export { Dialog } from './dialog.tsx';
export { DownloadButton } from './download-button.tsx';
export { DraftNotice } from './forms/draft-notice.tsx';
export { bindFields, ErrorSummary, fieldErrorIf, Form, SubmitRow, type FieldError } from './forms/form.tsx';
export { ErrorMessage } from './error-message.tsx';
export { CheckboxesField, RadiosField, type ChoiceOption } from './forms/choice-fields.tsx';
export { Chips } from './forms/chips.tsx';
export { DateField } from './forms/date-field.tsx';
export { FileField, SelectField, TextArea, TextField } from './forms/field.tsx';
export { categoryIcon, Icon, type IconName } from './icon.tsx';
export { Disclosure, IncompleteMark, isOnlyHistory } from './incomplete.tsx';
export { LevelTag, type Level } from './level-tag.tsx';
export { List, ListRow } from './list.tsx';
export { MenuButton, type MenuItem } from './menu-button.tsx';
export { Loading, ProgressBar, progressText } from './loading.tsx';
export { NotPrinted } from './not-printed.tsx';
export { EmptyState, Notice, Tag, type Tone } from './notice.tsx';
export { FocusOnMount } from './focus-on-mount.tsx';
export { OutdatedMark, outdatedOf, OutdatedResult } from './outdated.tsx';
export { PageLayout, Panel } from './page.tsx';
export { AllergyGaps, noAllergiesText, PatientBanner, WithheldWarning } from './patient-banner.tsx';
export { CommitNotice, GapNotice, LeftOutNotice, ProofStatus } from './proof-status.tsx';
export { QrCode } from './qr-code.tsx';
export { ResultFlags, UncheckedNote } from './result-flags.tsx';
export { FormWizard, type WizardStep } from './forms/wizard.tsx';
export { SummaryList, type SummaryRow } from './summary-list.tsx';
export { Table, type DataTableColumn } from './table.tsx';
export { TabList, Tabs } from './tabs.tsx';
export { DateOrTime, Literal, Time } from './literal.tsx';
export { saveFile } from './save-file.ts';
