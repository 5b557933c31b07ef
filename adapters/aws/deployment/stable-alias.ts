import {
  CreateAliasCommand,
  type LambdaClient,
  PublishVersionCommand,
  UpdateAliasCommand,
} from '@aws-sdk/client-lambda';

/**
 * The functions that template.yaml invokes through the alias while there are canaries: Watch and
 * the workflow's steps.
 */
export const aliasedFunctions = [
  'watch',
  'assess',
  'request-approval',
  'take-term',
  'fence',
  'release-key',
  'verify',
  'settle',
  'rejoin',
  'reinstate',
  'conclude',
] as const;

/** Points each function's `stable` alias at its current code and settings. */
export const pinStable = async (client: LambdaClient, stack: string): Promise<void> => {
  for (const FunctionName of aliasedFunctions.map((name) => `${stack}-${name}`)) {
    const { Version } = await client.send(new PublishVersionCommand({ FunctionName }));
    const alias = { FunctionName, Name: 'stable', FunctionVersion: Version };
    try {
      await client.send(new UpdateAliasCommand(alias));
    } catch (error) {
      if ((error as Error).name !== 'ResourceNotFoundException') throw error;
      await client.send(new CreateAliasCommand(alias));
    }
  }
};
