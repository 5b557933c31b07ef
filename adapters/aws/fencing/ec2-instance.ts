import * as z from 'zod';

export const instanceState = z.object({ Name: z.string() });

/**
 * The instances in a DescribeInstances response. An instance without a state name invalidates the
 * whole response.
 */
export const describeInstancesResponse = z
  .object({
    Reservations: z.array(
      z.object({
        Instances: z
          .array(
            z.object({
              InstanceId: z.string(),
              State: instanceState,
              StateReason: z.object({ Code: z.string().prefault('') }).nullish(),
              HibernationOptions: z.object({ Configured: z.boolean().nullish() }).nullish(),
              InstanceLifecycle: z.string().nullish(),
              InstanceType: z.string().nullish(),
              NetworkInterfaces: z
                .array(
                  z.object({
                    Association: z.object({ IpOwnerId: z.string().nullish() }).nullish(),
                  }),
                )
                .nullish(),
              RootDeviceType: z.string().nullish(),
              SpotInstanceRequestId: z.string().nullish(),
              Tags: z
                .array(z.object({ Key: z.string().prefault(''), Value: z.string().prefault('') }))
                .nullish(),
            }),
          )
          .prefault([]),
      }),
    ),
  })
  .transform(({ Reservations }) => Reservations.flatMap(({ Instances }) => Instances));

/** The fields of an EC2 instance that Baton uses. */
export type DescribedInstance = z.output<typeof describeInstancesResponse>[number];
