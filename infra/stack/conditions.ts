import { surveyShardCounts } from '../../core/fleet/survey-shards.ts';
import type { Intrinsic, Properties, Value } from './helpers/values.ts';
import type { ParameterName } from './parameters.ts';

const ref = (name: ParameterName): Intrinsic => ({ Ref: name });
const equals = (left: Value, right: string): Intrinsic => ({ 'Fn::Equals': [left, right] });
const not = (condition: Value): Intrinsic => ({ 'Fn::Not': [condition] });
const and = (...operands: Value[]): Intrinsic => ({ 'Fn::And': operands });
const or = (...operands: Value[]): Intrinsic => ({ 'Fn::Or': operands });
const join = (separator: string, list: Value): Intrinsic => ({ 'Fn::Join': [separator, list] });

const is = (name: ParameterName, value: string): Intrinsic => equals(ref(name), value);
const isSet = (name: ParameterName): Intrinsic => not(is(name, ''));
const hasItems = (name: ParameterName): Intrinsic => not(equals(join('', ref(name)), ''));
const atHome = (condition: Intrinsic): Intrinsic => and({ Condition: 'Home' }, condition);

const hasSurveyShards = (atLeast: number): Intrinsic => {
  const fewer = surveyShardCounts.filter((count) => count < atLeast);
  return and(
    { Condition: 'Home' },
    ...fewer.map((count) => not(is('SurveyShards', String(count)))),
  );
};

// Fn::Select fails beyond the end of a list, so commas pad the list to at least nine items.
const paddedSigningKeys = join('', [join(',', ref('SigningKeyArns')), ',,,,,,,,']);
const ninthSigningKey = { 'Fn::Select': [8, { 'Fn::Split': [',', paddedSigningKeys] }] };

export const conditions = {
  Shards2: not(is('WatchShards', '1')),
  Shards5: or(is('WatchShards', '5'), is('WatchShards', '10')),
  Shards10: is('WatchShards', '10'),
  SurveyShards2: hasSurveyShards(2),
  SurveyShards4: hasSurveyShards(4),
  SurveyShards8: hasSurveyShards(8),
  SurveyShards16: hasSurveyShards(16),
  Home: is('Mode', 'home'),
  FullMonitoring: is('Monitoring', 'full'),
  FullAtHome: atHome(is('Monitoring', 'full')),
  EssentialAtHome: atHome(is('Monitoring', 'essential')),
  HasReplicas: isSet('ReplicaRegion1'),
  HasEmail: isSet('AlertEmail'),
  HasRunbooks: isSet('RunbooksUrl'),
  HasBoundary: isSet('PermissionsBoundaryArn'),
  HasDrills: atHome(is('DrillsEnabled', 'true')),
  DailyFenceTest: is('FenceTestEvery', 'rate(1 day)'),
  HasSlack: atHome(is('SlackEnabled', 'true')),
  HasRelay: atHome(is('RelayEnabled', 'true')),
  HasSigningKeys: atHome(hasItems('SigningKeyArns')),
  // More than eight key ARNs would not fit into a policy.
  ManySigningKeys: not(equals(ninthSigningKey, '')),
  HasCanaries: atHome(not(is('CanaryValidators', 'none'))),
  HasLegacyRights: atHome(is('LegacyRequesterRights', 'true')),
  CarriesTo: atHome(isSet('CarryToKeyArn')),
  CarriesFrom: isSet('CarryFromRoleArn'),
  HasPowerNetwork: atHome(hasItems('PowerSubnetIds')),
  HasVantageNetwork: hasItems('VantageSubnetIds'),
  HomeHasVantageNetwork: atHome(hasItems('VantageSubnetIds')),
  HasAlertTest: atHome(not(is('AlertTestEvery', 'never'))),
  HasPipeline: atHome(isSet('PipelineRoleArn')),
  HasDeployer: or({ Condition: 'HumanRoles' }, { Condition: 'HasPipeline' }),
  HumanRoles: atHome(is('CreateHumanRoles', 'true')),
  TwoPeople: is('SingleOperator', 'false'),
  OnePerson: not({ Condition: 'TwoPeople' }),
  HasOperatorRole: and({ Condition: 'HumanRoles' }, { Condition: 'OnePerson' }),
};

export type ConditionName = keyof typeof conditions;

const assert = (condition: Intrinsic, message: string): Properties => ({
  Assert: condition,
  AssertDescription: message,
});
const bothOrNeither = (first: Intrinsic, second: Intrinsic): Intrinsic =>
  or(and(first, second), and(not(first), not(second)));
const isEmptyList = (name: ParameterName): Intrinsic => ({
  'Fn::EachMemberEquals': [ref(name), ''],
});

/** CloudFormation checks these against the parameters before it creates anything. */
export const rules = {
  // A table with a single replica cannot be strongly consistent, so it could not serve as a lock.
  ThreeRegionsOrOne: {
    Assertions: [
      assert(
        bothOrNeither(is('ReplicaRegion1', ''), is('ReplicaRegion2', '')),
        'Give both ReplicaRegion1 and ReplicaRegion2, or neither. Strong consistency needs exactly three Regions.',
      ),
    ],
  },
  ReplicasHaveKeys: {
    RuleCondition: isSet('ReplicaRegion1'),
    Assertions: [
      assert(isSet('ReplicaKeyArn1'), 'Give ReplicaKeyArn1, a KMS key in ReplicaRegion1.'),
      assert(isSet('ReplicaKeyArn2'), 'Give ReplicaKeyArn2, a KMS key in ReplicaRegion2.'),
    ],
  },
  PowerNetworkIsWhole: {
    Assertions: [
      assert(
        bothOrNeither(isEmptyList('PowerSubnetIds'), isEmptyList('PowerSecurityGroupIds')),
        'Give both PowerSubnetIds and PowerSecurityGroupIds, or neither.',
      ),
    ],
  },
  VantageNetworkIsWhole: {
    Assertions: [
      assert(
        bothOrNeither(isEmptyList('VantageSubnetIds'), isEmptyList('VantageSecurityGroupIds')),
        'Give both VantageSubnetIds and VantageSecurityGroupIds, or neither.',
      ),
    ],
  },
  VantageKnowsHome: {
    RuleCondition: is('Mode', 'vantage'),
    Assertions: [
      assert(
        and(isSet('HomeRegion'), isSet('HomeTableArn')),
        'Mode vantage needs HomeRegion and HomeTableArn from the outputs of the home stack.',
      ),
      assert(
        and(isSet('HomeTableKeyArn'), isSet('HomeStateMachineArn')),
        'Mode vantage needs HomeTableKeyArn and HomeStateMachineArn from the outputs of the home stack.',
      ),
      assert(not(is('VantageName', 'home')), 'Give a VantageName other than home.'),
    ],
  },
};
