/** `npm run template`: writes template.yaml and the scripts of the SSM documents. */
import { writeFileSync } from 'node:fs';
import { documentNames, getDocumentFile, renderDocument } from './documents.ts';
import { renderTemplate } from './template.ts';

writeFileSync(new URL('../../template.yaml', import.meta.url), renderTemplate());
for (const name of documentNames) writeFileSync(getDocumentFile(name), renderDocument(name));
