export type Parameter = {
  readonly Type: 'String' | 'Number' | 'CommaDelimitedList';
  readonly Description: string;
  readonly Default: string | number;
  readonly AllowedValues?: readonly (string | number)[];
  readonly AllowedPattern?: string;
  readonly ConstraintDescription?: string;
  readonly MinValue?: number;
  readonly MaxValue?: number;
};

export const choice = (
  Default: string,
  AllowedValues: readonly string[],
  Description: string,
): Parameter => ({ Type: 'String', Description, Default, AllowedValues });

export const flag = (enabled: boolean, description: string): Parameter =>
  choice(String(enabled), ['true', 'false'], description);

export const number = (
  Default: number,
  [MinValue, MaxValue]: readonly [number, number],
  Description: string,
): Parameter => ({ Type: 'Number', Description, Default, MinValue, MaxValue });

/** `expected` is the message that CloudFormation shows for a value that does not match. */
export const matching = (
  pattern: string,
  expected: string,
  Description: string,
  Default = '',
): Parameter => ({
  Type: 'String',
  Description,
  Default,
  AllowedPattern: pattern,
  ConstraintDescription: expected,
});

export const list = (item: Parameter): Parameter => ({ ...item, Type: 'CommaDelimitedList' });

export const optionalRegion = (description: string): Parameter =>
  matching(String.raw`^$|^[a-z]{2}(-[a-z]+){1,2}-\d$`, 'empty or a Region', description);

export const optionalKeyArn = (description: string): Parameter =>
  matching(
    String.raw`^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/[a-f0-9-]{36}$`,
    'empty or the ARN of a KMS key',
    description,
  );

/** For a key that the operator creates, which may be a multi-Region key. */
export const optionalOwnKeyArn = (description: string): Parameter =>
  matching(
    String.raw`^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/([a-f0-9-]{36}|mrk-[a-f0-9]{32})$`,
    'empty or the ARN of a KMS key',
    description,
  );

export const optionalRoleArn = (description: string): Parameter =>
  matching(
    String.raw`^$|^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@/-]{1,512}$`,
    'empty or the ARN of an IAM role',
    description,
  );
