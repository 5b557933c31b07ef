/** An SSM document as Baton deploys it outside the stack's account and Region. */
export const withoutComments = (yaml: string): string => yaml.replaceAll(/^ *# .*\n/gm, '');
