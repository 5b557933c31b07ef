// Gives `commander` the declarations of extra-typings, which infer the types of arguments and
// options from their definitions. Nothing extra is loaded at run time.
declare module 'commander' {
  export * from '@commander-js/extra-typings';
}
