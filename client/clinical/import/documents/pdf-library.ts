/** PDF.js is 1.4 MB, so it is loaded on demand through this module. This build has no image decoders and no `eval`. */
export { AnnotationMode, getDocument, OPS } from 'unpdf/pdfjs';
