export type Value = string | number | boolean | readonly Value[] | Properties;

/** A property whose value is undefined is left out of the template. */
export type Properties = { readonly [name: string]: Value | undefined };

export type Intrinsic = { readonly Ref: string } | { readonly [name: `Fn::${string}`]: Value };

/** A string, or an intrinsic function that CloudFormation resolves to one. */
export type Text = string | Intrinsic;
