/** The file importers, in a module of their own so that the bundler loads them on demand. */

// The readers of import formats are large, so the worker loads them on demand through this module.
export {
  buildImportOverview,
  ImportOverviewBuilder,
  openFolder,
  openRecords,
  previewDocument,
  readPdf,
  seekableFolderFile,
  selectPeople,
  settleSubjects,
  sortFolder,
} from '#client/clinical';
export { importDocuments } from '#client/sdk';
