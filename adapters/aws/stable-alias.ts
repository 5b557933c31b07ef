import {
  CreateAliasCommand,
  type LambdaClient,
  PublishVersionCommand,
  UpdateAliasCommand,
} from '@aws-sdk/client-lambda';

/**
 * The functions that template.yaml calls by the alias while there are canaries: the watch, and the
 * steps of the workflow.
 */
export const aliased = [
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

/** Points the alias `stable` of each at the code and settings that it has now. */
export const pinStable = async (client: LambdaClient, stack: string): Promise<void> => {
  for (const FunctionName of aliased.map((name) => `${stack}-${name}`)) {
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
