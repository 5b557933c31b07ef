# Generated from infra/stack. Do not edit: change the source and run `npm run template`.
AWSTemplateFormatVersion: '2010-09-09'

Transform: AWS::Serverless-2016-10-31

Description: 'Baton: only the holder signs. Watches blockchain validators from outside, moves the right to sign to a healthy standby, and never lets two nodes sign. By default it moves nothing (DryRun), and every failover needs approval (ApprovalRequired).'

Metadata:
  AWS::CloudFormation::Interface:
    ParameterGroups:
      - Label: { default: Start here }
        Parameters: [ AlertEmail, SingleOperator, SlackEnabled, RelayEnabled, Monitoring, DryRun ]
      - Label: { default: What Baton may do }
        Parameters:
          - ApprovalRequired
          - FailoversPerHour
          - FleetFailoversPerHour
          - NodeRolePrefix
          - SigningKeyArns
          - DrillsEnabled
      - Label: { default: Alerts }
        Parameters:
          - ApprovalWaitingSeconds
          - DrillOverdueDays
          - AlertTestOverdueDays
          - AlertTestEvery
          - AlertTestAnswerHours
          - FenceTestEvery
      - { Label: { default: Vantages in your network }, Parameters: [ VantageSubnetIds, VantageSecurityGroupIds ] }
      - { Label: { default: Power switches in your network }, Parameters: [ PowerSubnetIds, PowerSecurityGroupIds ] }
      - Label: { default: People }
        Parameters: [ CreateHumanRoles, PipelineRoleArn, PermissionsBoundaryArn, ApprovalsPerSecond ]
      - Label: { default: Copies of the table in two more Regions }
        Parameters: [ ReplicaRegion1, ReplicaKeyArn1, ReplicaRegion2, ReplicaKeyArn2 ]
      - Label: { default: A vantage in another Region }
        Parameters: [ Mode, VantageName, HomeRegion, HomeTableArn, HomeTableKeyArn, HomeStateMachineArn ]
      - Label: { default: Upgrading and moving }
        Parameters: [ CanaryValidators, LegacyRequesterRights, CarryToKeyArn, CarryFromRoleArn ]
      - Label: { default: Costs }
        Parameters: [ WatchMemoryMb, WatchShards, SurveyShards, ValidatorsMeasured, LogRetentionDays, RunbooksUrl ]

# Every parameter has a default, and most stacks change only those under "Start here".
# docs/reference/parameters.md says more about each.
Parameters:
  # ===== Start here =====
  AlertEmail:
    Type: String
    Description: E-mail address that receives all alerts, once its owner has confirmed the subscription. Empty for none.
    Default: ''
    AllowedPattern: ^$|^[^@\s]{1,64}@[^@\s]{1,190}$
    ConstraintDescription: empty or an e-mail address
  SingleOperator:
    Type: String
    Description: 'true: one person may approve their own requests, so nobody else checks a move or an attestation. false: a second operator must approve.'
    Default: 'false'
    AllowedValues: [ 'true', 'false' ]
  SlackEnabled:
    Type: String
    Description: 'true: Baton posts to Slack, with buttons to approve or deny. This needs the SSM parameter described in docs/guides/alerts.md.'
    Default: 'false'
    AllowedValues: [ 'true', 'false' ]
  RelayEnabled:
    Type: String
    Description: 'true: alerts also go to pagers, chats or webhooks. This needs the SSM parameter described in docs/guides/alerts.md.'
    Default: 'false'
    AllowedValues: [ 'true', 'false' ]
  Monitoring:
    Type: String
    Description: 'full: all alarms and metrics, and the dashboard with the console. essential: pages for the same failures at a lower cost, without the dashboard.'
    Default: full
    AllowedValues: [ essential, full ]
  DryRun:
    Type: String
    Description: 'true: Baton only reports what each failover would have done. false: it moves validators.'
    Default: 'true'
    AllowedValues: [ 'true', 'false' ]

  # ===== What Baton may do =====
  ApprovalRequired:
    Type: String
    Description: 'true: an approver must confirm every failover, even for validators whose policy is auto.'
    Default: 'true'
    AllowedValues: [ 'true', 'false' ]
  FailoversPerHour:
    Type: Number
    Description: Maximum number of automatic failovers on one chain in an hour.
    Default: 5
    MinValue: 1
    MaxValue: 100
  FleetFailoversPerHour:
    Type: Number
    Description: Maximum number of automatic failovers on all chains together in an hour.
    Default: 50
    MinValue: 1
    MaxValue: 1000
  NodeRolePrefix:
    Type: String
    Description: Prefix of the names of the nodes' IAM roles. Baton releases keys only to roles with this prefix.
    Default: baton-node-
    AllowedPattern: ^[A-Za-z0-9_-]{4,40}$
    ConstraintDescription: 4 to 40 of A-Z, a-z, 0-9, _ and -
  SigningKeyArns:
    Type: CommaDelimitedList
    Description: Comma-separated ARNs of the KMS signing keys of validators with custody gate (docs/advanced.md#active-active-signing).
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
    ConstraintDescription: empty, or ARNs of KMS keys, no aliases
  DrillsEnabled:
    Type: String
    Description: 'true: a schedule moves each validator that has policy.drill to a standby and back.'
    Default: 'false'
    AllowedValues: [ 'true', 'false' ]

  # ===== Alerts =====
  ApprovalWaitingSeconds:
    Type: Number
    Description: Seconds that an approval may wait before the alarm ApprovalWaiting fires.
    Default: 300
    MinValue: 60
    MaxValue: 86400
  DrillOverdueDays:
    Type: Number
    Description: The alarm DrillOverdue fires when a validator has not been moved for this many days.
    Default: 90
    MinValue: 1
    MaxValue: 365
  AlertTestOverdueDays:
    Type: Number
    Description: The alarm AlertDeliveryUntested fires when no alert test was acknowledged for this many days.
    Default: 30
    MinValue: 1
    MaxValue: 365
  AlertTestEvery:
    Type: String
    Description: How often Baton sends a test alert for someone to acknowledge. Choose never to turn the test off.
    Default: rate(7 days)
    AllowedValues: [ never, rate(1 day), rate(7 days), rate(14 days), rate(28 days) ]
  AlertTestAnswerHours:
    Type: Number
    Description: The alarm AlertDeliveryUntested fires when neither a test alert nor a later one is acknowledged within this many hours.
    Default: 72
    MinValue: 1
    MaxValue: 720
  FenceTestEvery:
    Type: String
    Description: How often Baton tests each fence that acts on a machine. The test stops nothing.
    Default: rate(1 day)
    AllowedValues: [ rate(1 hour), rate(6 hours), rate(1 day) ]

  # ===== Vantages in your network =====
  VantageSubnetIds:
    Type: CommaDelimitedList
    Description: Comma-separated subnets for the functions that probe the chain, if your vantages have private addresses.
    Default: ''
    AllowedPattern: ^$|^subnet-([0-9a-f]{8}|[0-9a-f]{17})$
    ConstraintDescription: empty, or ids of subnets
  VantageSecurityGroupIds:
    Type: CommaDelimitedList
    Description: Security groups of the functions that probe. Set them together with VantageSubnetIds.
    Default: ''
    AllowedPattern: ^$|^sg-([0-9a-f]{8}|[0-9a-f]{17})$
    ConstraintDescription: empty, or ids of security groups

  # ===== Power switches in your network =====
  PowerSubnetIds:
    Type: CommaDelimitedList
    Description: Comma-separated subnets from which Fence, FenceTest and Rejoin reach management controllers and webhooks.
    Default: ''
    AllowedPattern: ^$|^subnet-([0-9a-f]{8}|[0-9a-f]{17})$
    ConstraintDescription: empty, or ids of subnets
  PowerSecurityGroupIds:
    Type: CommaDelimitedList
    Description: Security groups of Fence, FenceTest and Rejoin. Set them together with PowerSubnetIds.
    Default: ''
    AllowedPattern: ^$|^sg-([0-9a-f]{8}|[0-9a-f]{17})$
    ConstraintDescription: empty, or ids of security groups

  # ===== People =====
  CreateHumanRoles:
    Type: String
    Description: 'true: creates the roles requester, approver, custodian and deployer. false: only their policies, for IAM Identity Center.'
    Default: 'true'
    AllowedValues: [ 'true', 'false' ]
  PipelineRoleArn:
    Type: String
    Description: The IAM role of your pipeline. It may assume the deployer role without MFA. Empty for none.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@/-]{1,512}$
    ConstraintDescription: empty or the ARN of an IAM role
  PermissionsBoundaryArn:
    Type: String
    Description: A permissions boundary for every role of this stack. Empty for none.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:iam::(\d{12}|aws):policy/[\w+=,.@/-]{1,512}$
    ConstraintDescription: empty or the ARN of an IAM policy
  ApprovalsPerSecond:
    Type: Number
    Description: Requests per second that the approvals endpoint accepts. It throttles the rest.
    Default: 5
    MinValue: 1
    MaxValue: 100

  # ===== Copies of the table in two more Regions =====
  ReplicaRegion1:
    Type: String
    Description: The first of two more Regions that keep a consistent copy of the table. The copies protect only the records. Empty for one Region.
    Default: ''
    AllowedPattern: ^$|^[a-z]{2}(-[a-z]+){1,2}-\d$
    ConstraintDescription: empty or a Region
  ReplicaKeyArn1:
    Type: String
    Description: KMS key in ReplicaRegion1 for the table there.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/([a-f0-9-]{36}|mrk-[a-f0-9]{32})$
    ConstraintDescription: empty or the ARN of a KMS key
  ReplicaRegion2:
    Type: String
    Description: The second Region that keeps a copy of the table. See ReplicaRegion1.
    Default: ''
    AllowedPattern: ^$|^[a-z]{2}(-[a-z]+){1,2}-\d$
    ConstraintDescription: empty or a Region
  ReplicaKeyArn2:
    Type: String
    Description: KMS key in ReplicaRegion2 for the table there.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/([a-f0-9-]{36}|mrk-[a-f0-9]{32})$
    ConstraintDescription: empty or the ARN of a KMS key

  # ===== A vantage in another Region =====
  Mode:
    Type: String
    Description: 'home: deploys all of Baton. vantage: deploys only a watcher in another Region, which probes from there and starts failovers in the home stack.'
    Default: home
    AllowedValues: [ home, vantage ]
  VantageName:
    Type: String
    Description: Name of the watcher in this stack. Each stack needs a different name.
    Default: home
    AllowedPattern: ^[a-z0-9][a-z0-9-]{0,39}$
    ConstraintDescription: 1 to 40 of a-z, 0-9 and -
  HomeRegion:
    Type: String
    Description: 'Mode vantage: the Region of the home stack. Take this value and the next three from the outputs of that stack.'
    Default: ''
    AllowedPattern: ^$|^[a-z]{2}(-[a-z]+){1,2}-\d$
    ConstraintDescription: empty or a Region
  HomeTableArn:
    Type: String
    Description: 'Mode vantage: LeaseTableArn of the home stack.'
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:dynamodb:[a-z0-9-]+:\d{12}:table/[A-Za-z0-9_.-]{3,255}$
    ConstraintDescription: empty or the ARN of a DynamoDB table
  HomeTableKeyArn:
    Type: String
    Description: 'Mode vantage: TableKeyArn of the home stack.'
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/[a-f0-9-]{36}$
    ConstraintDescription: empty or the ARN of a KMS key
  HomeStateMachineArn:
    Type: String
    Description: 'Mode vantage: StateMachineArn of the home stack.'
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:states:[a-z0-9-]+:\d{12}:stateMachine:[A-Za-z0-9_-]{1,80}$
    ConstraintDescription: empty or the ARN of a state machine

  # ===== Upgrading and moving =====
  CanaryValidators:
    Type: String
    Description: baton upgrade --canary sets this. These validators get the newest functions; all others get the alias stable. Leave it at none.
    Default: none
    AllowedPattern: ^[a-z0-9-]{1,40}(,[a-z0-9-]{1,40}){0,19}$
    ConstraintDescription: none, or up to 20 validators separated by commas
  LegacyRequesterRights:
    Type: String
    Description: 'true: requesters with an old command line can start failovers directly, and so bypass the second person. Use it only during an upgrade.'
    Default: 'false'
    AllowedValues: [ 'true', 'false' ]
  CarryToKeyArn:
    Type: String
    Description: While you move keys to another stack in this Region, the CustodyKeyArn of that stack (docs/operations/keys.md#leave-baton). Otherwise empty.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/[a-f0-9-]{36}$
    ConstraintDescription: empty or the ARN of a KMS key
  CarryFromRoleArn:
    Type: String
    Description: While you move keys here from another stack, the custodian role of that stack. Otherwise empty.
    Default: ''
    AllowedPattern: ^$|^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@/-]{1,512}$
    ConstraintDescription: empty or the ARN of an IAM role

  # ===== Costs =====
  WatchMemoryMb:
    Type: Number
    Description: Memory of each watcher in MB. baton doctor names the size that a fleet needs.
    Default: 256
    MinValue: 256
    MaxValue: 3008
  WatchShards:
    Type: String
    Description: Number of watchers that share the fleet. Each runs all the time. baton doctor names the number that a fleet needs.
    Default: '1'
    AllowedValues: [ '1', '2', '5', '10' ]
  SurveyShards:
    Type: String
    Description: Number of surveys that share the fleet each minute. Use one for every 1000 validators.
    Default: '1'
    AllowedValues: [ '1', '2', '4', '8', '16' ]
  ValidatorsMeasured:
    Type: Number
    Description: Number of validators, counted from the start of the fleet, that get their own metrics for term, phase and verdict.
    Default: 10
    MinValue: 0
    MaxValue: 50
  LogRetentionDays:
    Type: Number
    Description: Number of days that logs are kept.
    Default: 90
    AllowedValues: [ 14, 30, 60, 90, 180, 365, 400, 731, 1827 ]
  RunbooksUrl:
    Type: String
    Description: URL of your team's copy of docs/runbooks, ending in a slash. Pages, alarms and the dashboard link each problem to its runbook there.
    Default: ''
    AllowedPattern: '^(https://[A-Za-z0-9._~:/%-]+/)?$'
    ConstraintDescription: empty, or an https address that ends with a slash

Rules:
  ThreeRegionsOrOne:
    Assertions:
      - Assert: !Or
          - !And [ !Equals [ !Ref ReplicaRegion1, '' ], !Equals [ !Ref ReplicaRegion2, '' ] ]
          - !And
            - !Not [ !Equals [ !Ref ReplicaRegion1, '' ] ]
            - !Not [ !Equals [ !Ref ReplicaRegion2, '' ] ]
        AssertDescription: Give both ReplicaRegion1 and ReplicaRegion2, or neither. Strong consistency needs exactly three Regions.
  ReplicasHaveKeys:
    RuleCondition: !Not [ !Equals [ !Ref ReplicaRegion1, '' ] ]
    Assertions:
      - Assert: !Not [ !Equals [ !Ref ReplicaKeyArn1, '' ] ]
        AssertDescription: Give ReplicaKeyArn1, a KMS key in ReplicaRegion1.
      - Assert: !Not [ !Equals [ !Ref ReplicaKeyArn2, '' ] ]
        AssertDescription: Give ReplicaKeyArn2, a KMS key in ReplicaRegion2.
  PowerNetworkIsWhole:
    Assertions:
      - Assert: !Or
          - !And
            - { Fn::EachMemberEquals: [ !Ref PowerSubnetIds, '' ] }
            - { Fn::EachMemberEquals: [ !Ref PowerSecurityGroupIds, '' ] }
          - !And
            - !Not [ { Fn::EachMemberEquals: [ !Ref PowerSubnetIds, '' ] } ]
            - !Not [ { Fn::EachMemberEquals: [ !Ref PowerSecurityGroupIds, '' ] } ]
        AssertDescription: Give both PowerSubnetIds and PowerSecurityGroupIds, or neither.
  VantageNetworkIsWhole:
    Assertions:
      - Assert: !Or
          - !And
            - { Fn::EachMemberEquals: [ !Ref VantageSubnetIds, '' ] }
            - { Fn::EachMemberEquals: [ !Ref VantageSecurityGroupIds, '' ] }
          - !And
            - !Not [ { Fn::EachMemberEquals: [ !Ref VantageSubnetIds, '' ] } ]
            - !Not [ { Fn::EachMemberEquals: [ !Ref VantageSecurityGroupIds, '' ] } ]
        AssertDescription: Give both VantageSubnetIds and VantageSecurityGroupIds, or neither.
  VantageKnowsHome:
    RuleCondition: !Equals [ !Ref Mode, vantage ]
    Assertions:
      - Assert: !And
          - !Not [ !Equals [ !Ref HomeRegion, '' ] ]
          - !Not [ !Equals [ !Ref HomeTableArn, '' ] ]
        AssertDescription: Mode vantage needs HomeRegion and HomeTableArn from the outputs of the home stack.
      - Assert: !And
          - !Not [ !Equals [ !Ref HomeTableKeyArn, '' ] ]
          - !Not [ !Equals [ !Ref HomeStateMachineArn, '' ] ]
        AssertDescription: Mode vantage needs HomeTableKeyArn and HomeStateMachineArn from the outputs of the home stack.
      - Assert: !Not [ !Equals [ !Ref VantageName, home ] ]
        AssertDescription: Give a VantageName other than home.

Mappings: { WatchShards: { '1': { HalfOfOne: 0.5 }, '2': { HalfOfOne: 0.25 }, '5': { HalfOfOne: 0.1 }, '10': { HalfOfOne: 0.05 } } }

Conditions:
  Shards2: !Not [ !Equals [ !Ref WatchShards, '1' ] ]
  Shards5: !Or [ !Equals [ !Ref WatchShards, '5' ], !Equals [ !Ref WatchShards, '10' ] ]
  Shards10: !Equals [ !Ref WatchShards, '10' ]
  SurveyShards2: !And [ !Condition Home, !Not [ !Equals [ !Ref SurveyShards, '1' ] ] ]
  SurveyShards4: !And
    - !Condition Home
    - !Not [ !Equals [ !Ref SurveyShards, '1' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '2' ] ]
  SurveyShards8: !And
    - !Condition Home
    - !Not [ !Equals [ !Ref SurveyShards, '1' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '2' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '4' ] ]
  SurveyShards16: !And
    - !Condition Home
    - !Not [ !Equals [ !Ref SurveyShards, '1' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '2' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '4' ] ]
    - !Not [ !Equals [ !Ref SurveyShards, '8' ] ]
  Home: !Equals [ !Ref Mode, home ]
  FullMonitoring: !Equals [ !Ref Monitoring, full ]
  FullAtHome: !And [ !Condition Home, !Equals [ !Ref Monitoring, full ] ]
  EssentialAtHome: !And [ !Condition Home, !Equals [ !Ref Monitoring, essential ] ]
  HasReplicas: !Not [ !Equals [ !Ref ReplicaRegion1, '' ] ]
  HasEmail: !Not [ !Equals [ !Ref AlertEmail, '' ] ]
  HasRunbooks: !Not [ !Equals [ !Ref RunbooksUrl, '' ] ]
  HasBoundary: !Not [ !Equals [ !Ref PermissionsBoundaryArn, '' ] ]
  HasDrills: !And [ !Condition Home, !Equals [ !Ref DrillsEnabled, 'true' ] ]
  DailyFenceTest: !Equals [ !Ref FenceTestEvery, rate(1 day) ]
  HasSlack: !And [ !Condition Home, !Equals [ !Ref SlackEnabled, 'true' ] ]
  HasRelay: !And [ !Condition Home, !Equals [ !Ref RelayEnabled, 'true' ] ]
  HasSigningKeys: !And [ !Condition Home, !Not [ !Equals [ !Join [ '', !Ref SigningKeyArns ], '' ] ] ]
  ManySigningKeys: !Not
    - !Equals
      - !Select [ 8, !Split [ ',', !Join [ '', [ !Join [ ',', !Ref SigningKeyArns ], ',,,,,,,,' ] ] ] ]
      - ''
  HasCanaries: !And [ !Condition Home, !Not [ !Equals [ !Ref CanaryValidators, none ] ] ]
  HasLegacyRights: !And [ !Condition Home, !Equals [ !Ref LegacyRequesterRights, 'true' ] ]
  CarriesTo: !And [ !Condition Home, !Not [ !Equals [ !Ref CarryToKeyArn, '' ] ] ]
  CarriesFrom: !Not [ !Equals [ !Ref CarryFromRoleArn, '' ] ]
  HasPowerNetwork: !And [ !Condition Home, !Not [ !Equals [ !Join [ '', !Ref PowerSubnetIds ], '' ] ] ]
  HasVantageNetwork: !Not [ !Equals [ !Join [ '', !Ref VantageSubnetIds ], '' ] ]
  HomeHasVantageNetwork: !And [ !Condition Home, !Not [ !Equals [ !Join [ '', !Ref VantageSubnetIds ], '' ] ] ]
  HasAlertTest: !And [ !Condition Home, !Not [ !Equals [ !Ref AlertTestEvery, never ] ] ]
  HasPipeline: !And [ !Condition Home, !Not [ !Equals [ !Ref PipelineRoleArn, '' ] ] ]
  HasDeployer: !Or [ !Condition HumanRoles, !Condition HasPipeline ]
  HumanRoles: !And [ !Condition Home, !Equals [ !Ref CreateHumanRoles, 'true' ] ]
  TwoPeople: !Equals [ !Ref SingleOperator, 'false' ]
  OnePerson: !Not [ !Condition TwoPeople ]
  HasOperatorRole: !And [ !Condition HumanRoles, !Condition OnePerson ]

Globals:
  Function:
    Runtime: nodejs24.x
    Architectures: [ arm64 ]
    CodeUri: functions/
    Tracing: !If [ FullMonitoring, Active, PassThrough ]
    Environment:
      Variables:
        BATON_TABLE: !If [ Home, !Ref LeaseTable, !Ref HomeTableArn ]
        BATON_KMS_KEY: !If [ Home, !GetAtt CustodyKey.Arn, !Ref AWS::NoValue ]
        BATON_STATE_MACHINE: !If
          - Home
          - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
          - !Ref HomeStateMachineArn
        BATON_FENCE_DOCUMENT: !If [ Home, !Sub '${AWS::StackName}-fence', !Ref AWS::NoValue ]
        BATON_REJOIN_DOCUMENT: !If [ Home, !Sub '${AWS::StackName}-rejoin', !Ref AWS::NoValue ]
        BATON_INSPECT_DOCUMENT: !If [ Home, !Sub '${AWS::StackName}-inspect', !Ref AWS::NoValue ]
        BATON_POWER_PATH: !If [ Home, !Sub '/${AWS::StackName}/power/', !Ref AWS::NoValue ]
        BATON_VANTAGE_PATH: !Sub /${AWS::StackName}/vantage/
        BATON_TOPIC: !Ref Topic
        BATON_HOME_REGION: !If [ Home, !Ref AWS::Region, !Ref HomeRegion ]
        BATON_DRY_RUN: !Ref DryRun
        BATON_APPROVAL_REQUIRED: !Ref ApprovalRequired
        BATON_SINGLE_OPERATOR: !Ref SingleOperator
        BATON_FAILOVERS_PER_HOUR: !Ref FailoversPerHour
        BATON_FLEET_FAILOVERS_PER_HOUR: !Ref FleetFailoversPerHour
        BATON_VALIDATORS_MEASURED: !Ref ValidatorsMeasured
        BATON_MONITORING: !Ref Monitoring
        BATON_DRILL_OVERDUE_DAYS: !Ref DrillOverdueDays
        BATON_ALERT_TEST_OVERDUE_DAYS: !Ref AlertTestOverdueDays
        BATON_ALERT_TEST_ANSWER_HOURS: !Ref AlertTestAnswerHours
        BATON_RUNBOOKS_URL: !Ref RunbooksUrl
        BATON_WATCH_SHARDS: !Ref WatchShards
        BATON_SLACK_PARAMETER: !If [ HasSlack, !Sub '/${AWS::StackName}/slack', '' ]
        BATON_RELAY_PARAMETER: !If [ HasRelay, !Sub '/${AWS::StackName}/relay', '' ]
        BATON_RELAY_REACH: public
        BATON_ALARM_PREFIX: !Sub ${AWS::StackName}-failover-
        NODE_OPTIONS: --enable-source-maps
        POWERTOOLS_SERVICE_NAME: !Ref AWS::StackName
        POWERTOOLS_METRICS_NAMESPACE: Baton
    Tags: { baton: !Ref AWS::StackName }

Resources:
  # ===== Lease table =====
  # The DynamoDB table that records which node may sign for each validator, with its KMS key and alarms.
  LeaseTable:
    Type: AWS::DynamoDB::GlobalTable
    Condition: Home
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      AttributeDefinitions: [ { AttributeName: pk, AttributeType: S } ]
      KeySchema: [ { AttributeName: pk, KeyType: HASH } ]
      BillingMode: PAY_PER_REQUEST
      MultiRegionConsistency: !If [ HasReplicas, STRONG, !Ref AWS::NoValue ]
      SSESpecification: { SSEEnabled: true, SSEType: KMS }
      Replicas:
        - Region: !Ref AWS::Region
          DeletionProtectionEnabled: true
          PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
          SSESpecification: { KMSMasterKeyId: !GetAtt TableKey.Arn }
          Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
        - !If
          - HasReplicas
          - Region: !Ref ReplicaRegion1
            DeletionProtectionEnabled: true
            PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
            SSESpecification: { KMSMasterKeyId: !Ref ReplicaKeyArn1 }
          - !Ref AWS::NoValue
        - !If
          - HasReplicas
          - Region: !Ref ReplicaRegion2
            DeletionProtectionEnabled: true
            PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
            SSESpecification: { KMSMasterKeyId: !Ref ReplicaKeyArn2 }
          - !Ref AWS::NoValue

  TableKey:
    Type: AWS::KMS::Key
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub Baton ${AWS::StackName}, table, topic, queue and logs
      EnableKeyRotation: true
      PendingWindowInDays: 30
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KeyPolicy:
        Version: '2012-10-17'
        Statement:
          - Sid: Administer
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action:
              - kms:CancelKeyDeletion
              - kms:CreateAlias
              - kms:DeleteAlias
              - kms:DescribeKey
              - kms:DisableKey
              - kms:DisableKeyRotation
              - kms:EnableKey
              - kms:EnableKeyRotation
              - kms:GetKeyPolicy
              - kms:GetKeyRotationStatus
              - kms:ListGrants
              - kms:ListKeyPolicies
              - kms:ListKeyRotations
              - kms:ListResourceTags
              - kms:PutKeyPolicy
              - kms:RetireGrant
              - kms:RevokeGrant
              - kms:ScheduleKeyDeletion
              - kms:TagResource
              - kms:UntagResource
              - kms:UpdateAlias
              - kms:UpdateKeyDescription
            Resource: '*'
          - Sid: ThroughServices
            Effect: Allow
            Principal: { AWS: '*' }
            Action:
              - kms:Decrypt
              - kms:DescribeKey
              - kms:Encrypt
              - kms:GenerateDataKey
              - kms:GenerateDataKeyWithoutPlaintext
              - kms:ReEncryptFrom
              - kms:ReEncryptTo
            Resource: '*'
            Condition:
              StringEquals: { kms:CallerAccount: !Ref AWS::AccountId }
              StringLike:
                kms:ViaService:
                  - !Sub dynamodb.*.${AWS::URLSuffix}
                  - !Sub sns.${AWS::Region}.${AWS::URLSuffix}
                  - !Sub sqs.${AWS::Region}.${AWS::URLSuffix}
                  - !Sub logs.${AWS::Region}.${AWS::URLSuffix}
          - Sid: TableGrants
            Effect: Allow
            Principal: { AWS: '*' }
            Action: kms:CreateGrant
            Resource: '*'
            Condition:
              StringEquals: { kms:CallerAccount: !Ref AWS::AccountId }
              StringLike: { kms:ViaService: !Sub 'dynamodb.*.${AWS::URLSuffix}' }
              Bool: { kms:GrantIsForAWSResource: 'true' }
          - Sid: Alarms
            Effect: Allow
            Principal: { Service: cloudwatch.amazonaws.com }
            Action: [ kms:Decrypt, kms:GenerateDataKey ]
            Resource: '*'
            Condition: { StringEquals: { aws:SourceAccount: !Ref AWS::AccountId } }
          - Sid: DeadLetters
            Effect: Allow
            Principal: { Service: events.amazonaws.com }
            Action: [ kms:Decrypt, kms:GenerateDataKey ]
            Resource: '*'
          - Sid: Logs
            Effect: Allow
            Principal: { Service: !Sub 'logs.${AWS::Region}.${AWS::URLSuffix}' }
            Action:
              - kms:Decrypt
              - kms:DescribeKey
              - kms:Encrypt
              - kms:GenerateDataKey
              - kms:GenerateDataKeyWithoutPlaintext
              - kms:ReEncryptFrom
              - kms:ReEncryptTo
            Resource: '*'
            Condition:
              ArnLike:
                kms:EncryptionContext:aws:logs:arn:
                  - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/lambda/${AWS::StackName}-*
                  - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/vendedlogs/*/${AWS::StackName}-*

  TableThrottled:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-TableThrottled
      AlarmDescription: !Join
        - ' '
        - - 'baton status - Reads or writes of the lease table were throttled in 2 of 3 minutes. Active-active validators, and those with onControlPlaneLoss: stop, miss duties while their requests fail. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}TableThrottled.md'
            - 'Runbook: docs/runbooks/TableThrottled.md'
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: AWS/DynamoDB
              MetricName: ReadThrottleEvents
              Dimensions: [ { Name: TableName, Value: !Ref LeaseTable } ]
            Period: 60
            Stat: Sum
        - Id: m2
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: AWS/DynamoDB
              MetricName: WriteThrottleEvents
              Dimensions: [ { Name: TableName, Value: !Ref LeaseTable } ]
            Period: 60
            Stat: Sum
        - { Id: 'e1', Expression: 'FILL(m1, 0) + FILL(m2, 0)', Label: throttles, ReturnData: true }
      EvaluationPeriods: 3
      DatapointsToAlarm: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  TableUnsafe:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-TableUnsafe
      AlarmDescription: !Join
        - ' '
        - - 'baton status - The lease table is unsafe for one of two reasons. If it has replicas without strong consistency, its conditional writes do not lock: pause every validator first. If it was restored and nobody has adopted it, Baton releases no key. Risk of two signers: YES, when two Regions write. Do not start a failover.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}TableUnsafe.md', 'Runbook: docs/runbooks/TableUnsafe.md' ]
      Namespace: Baton
      MetricName: TableUnsafe
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  # ===== Failover workflow =====
  # The Step Functions state machine that runs every move, and the alarms for a move that ends badly.
  FailoverStateMachine:
    Type: AWS::Serverless::StateMachine
    Condition: Home
    Properties:
      Name: !Sub ${AWS::StackName}-failover
      Type: STANDARD
      DefinitionUri: statemachines/failover.asl.json
      DefinitionSubstitutions:
        AssessFunctionArn: !GetAtt AssessFunction.Arn
        RequestApprovalFunctionArn: !GetAtt RequestApprovalFunction.Arn
        TakeTermFunctionArn: !GetAtt TakeTermFunction.Arn
        FenceFunctionArn: !GetAtt FenceFunction.Arn
        ReleaseKeyFunctionArn: !GetAtt ReleaseKeyFunction.Arn
        VerifyFunctionArn: !GetAtt VerifyFunction.Arn
        SettleFunctionArn: !GetAtt SettleFunction.Arn
        RejoinFunctionArn: !GetAtt RejoinFunction.Arn
        ReinstateFunctionArn: !GetAtt ReinstateFunction.Arn
        ConcludeFunctionArn: !GetAtt ConcludeFunction.Arn
        CanaryValidators: !Ref CanaryValidators
        TopicArn: !Ref Topic
      Role: !GetAtt FailoverRole.Arn
      Tracing: { Enabled: true }
      Logging: { Level: 'OFF' }
      Tags: { baton: !Ref AWS::StackName }

  FailoverLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/vendedlogs/states/${AWS::StackName}-failover
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  FailoverRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: states.amazonaws.com }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { aws:SourceAccount: !Ref AWS::AccountId }
              ArnLike:
                aws:SourceArn: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: InvokeSteps
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource:
                  - !GetAtt AssessFunction.Arn
                  - !GetAtt RequestApprovalFunction.Arn
                  - !GetAtt TakeTermFunction.Arn
                  - !GetAtt FenceFunction.Arn
                  - !GetAtt ReleaseKeyFunction.Arn
                  - !GetAtt VerifyFunction.Arn
                  - !GetAtt SettleFunction.Arn
                  - !GetAtt RejoinFunction.Arn
                  - !GetAtt ReinstateFunction.Arn
                  - !GetAtt ConcludeFunction.Arn
              - Sid: InvokeStableSteps
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource:
                  - !Sub ${AssessFunction.Arn}:stable
                  - !Sub ${RequestApprovalFunction.Arn}:stable
                  - !Sub ${TakeTermFunction.Arn}:stable
                  - !Sub ${FenceFunction.Arn}:stable
                  - !Sub ${ReleaseKeyFunction.Arn}:stable
                  - !Sub ${VerifyFunction.Arn}:stable
                  - !Sub ${SettleFunction.Arn}:stable
                  - !Sub ${RejoinFunction.Arn}:stable
                  - !Sub ${ReinstateFunction.Arn}:stable
                  - !Sub ${ConcludeFunction.Arn}:stable
              - { Sid: CallPerson, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: DeliverLog
                Effect: Allow
                Action:
                  - logs:CreateLogDelivery
                  - logs:GetLogDelivery
                  - logs:UpdateLogDelivery
                  - logs:DeleteLogDelivery
                  - logs:ListLogDeliveries
                  - logs:PutResourcePolicy
                  - logs:DescribeResourcePolicies
                  - logs:DescribeLogGroups
                Resource: '*'
              - Sid: Trace
                Effect: Allow
                Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords, xray:GetSamplingRules, xray:GetSamplingTargets ]
                Resource: '*'

  FailoverFailed:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FailoverFailed
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A failover was refused or has failed. Its message says what happened, who may sign, and what to run next. baton explain EXECUTION shows every step. Risk of two signers: no. Baton releases a key only after proof, even when a failover fails.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FailoverFailed.md'
            - 'Runbook: docs/runbooks/FailoverFailed.md'
      Namespace: Baton
      MetricName: FailoversFailed
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  FailoverTimedOut:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FailoverTimedOut
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A failover ran longer than two days and timed out. A validator may be in phase FENCING or FENCED, with no node signing. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FailoverTimedOut.md'
            - 'Runbook: docs/runbooks/FailoverTimedOut.md'
      Namespace: AWS/States
      MetricName: ExecutionsTimedOut
      Dimensions: [ { Name: StateMachineArn, Value: !Ref FailoverStateMachine } ]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  FailoverAborted:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FailoverAborted
      AlarmDescription: !Join
        - ' '
        - - 'baton status - Someone stopped a failover by hand, so it sent no message. A validator may be in phase FENCING or FENCED, with no node signing. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FailoverAborted.md'
            - 'Runbook: docs/runbooks/FailoverAborted.md'
      Namespace: AWS/States
      MetricName: ExecutionsAborted
      Dimensions: [ { Name: StateMachineArn, Value: !Ref FailoverStateMachine } ]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  # ===== Steps of a failover =====
  # The functions that assess a move, ask for approval, take the term, and verify and record the result.
  AssessFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/assess.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-assess
      Description: Probes afresh, reads the lease and the nodes, and makes the plan that people approve.
      Handler: assess.handler
      Role: !GetAtt AssessRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 50
      MemorySize: 512
      LoggingConfig: { LogGroup: !Ref AssessLogs }

  AssessLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-assess
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  AssessErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref AssessLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  AssessRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - signed#*
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - planned#*
                      - batch#*
                      - approvals##incident#*
                      - history#*
                      - watch#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - accepts
                      - batch
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: StoreList
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ 'batch#????????????' ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadImportedVote
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ vault#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, watermark ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: CallGuards
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, call ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: CountStarts
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#starts#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: SeeClaim
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: NoteAttempt
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ history#*#attempts ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt AssessLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-assess
          - !Ref AWS::NoValue

  WarmAssess:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps Assess warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${AssessFunction.Arn}:stable', !GetAtt AssessFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  RequestApprovalFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/request-approval.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-request-approval
      Description: Stores what waits for people and tells them.
      Handler: request-approval.handler
      Role: !GetAtt RequestApprovalRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref RequestApprovalLogs }

  RequestApprovalLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-request-approval
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  RequestApprovalErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref RequestApprovalLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  RequestApprovalRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - config#*
                      - lease#*
                      - node#*
                      - watch#*
                      - history#*
                      - approval#*
                      - approvals#*
                      - looks#*#heads
                      - batch#*
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - watcher#*
                      - survey#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: ReadVaultLabel
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ vault#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, box, batches, publicKey ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: StoreApproval
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, approvals#*, looks#*, batch#*#approval ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: RecordAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:PutItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ watch##alert#*#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: DeferAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:UpdateItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#topic ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - !If
                - HasSlack
                - Sid: KeepSlackMessage
                  Effect: Allow
                  Action: [ dynamodb:GetItem, dynamodb:PutItem ]
                  Resource: !GetAtt LeaseTable.Arn
                  Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ slack#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
                - !Ref AWS::NoValue
              - !If
                - HasSlack
                - Sid: ReadSlack
                  Effect: Allow
                  Action: ssm:GetParameter
                  Resource:
                    - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack
                    - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack.moving
                - !Ref AWS::NoValue
              - Sid: SeeAsker
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - { Sid: EndReplaced, Effect: Allow, Action: states:SendTaskFailure, Resource: '*' }
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt RequestApprovalLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-request-approval
          - !Ref AWS::NoValue

  WarmRequestApproval:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps RequestApproval warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If
          - HasCanaries
          - !Sub ${RequestApprovalFunction.Arn}:stable
          - !GetAtt RequestApprovalFunction.Arn
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  TakeTermFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/take-term.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-take-term
      Description: Takes exactly the assessed term, after it judged plan and approval again.
      Handler: take-term.handler
      Role: !GetAtt TakeTermRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref TakeTermLogs }

  TakeTermLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-take-term
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  TakeTermErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref TakeTermLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  TakeTermRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - signed#*
                      - pause#*
                      - breaker#*
                      - approval#*
                      - batch#*
                      - quarantine#*
                      - watch#*
                      - fence-test#*
                      - history#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadVaultLabel
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ vault#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, box, batches, publicKey ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: LogVotes
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ signed#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: NoteFault
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ quarantine#*#notes ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReservePlace
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ config##reservations#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CountStarts
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#starts#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: WriteLease
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes: [ pk, validator, attempt, version, term, phase, claim, candidate, evidence, sealed, call ]
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt TakeTermLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-take-term
          - !Ref AWS::NoValue

  WarmTakeTerm:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps TakeTerm warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${TakeTermFunction.Arn}:stable', !GetAtt TakeTermFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  VerifyFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/verify.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-verify
      Description: Looks for the holder's signatures on the chain, from outside.
      Handler: verify.handler
      Role: !GetAtt VerifyRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref VerifyLogs }

  VerifyLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-verify
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  VerifyErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref VerifyLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  VerifyRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#*, node#*, config#*, signed#*, watch#*#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadImportedVote
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ vault#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, watermark ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt VerifyLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-verify
          - !Ref AWS::NoValue

  WarmVerify:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps Verify warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${VerifyFunction.Arn}:stable', !GetAtt VerifyFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  SettleFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/settle.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-settle
      Description: RELEASED to HELD, after the holder was seen signing.
      Handler: settle.handler
      Role: !GetAtt SettleRole.Arn
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref SettleLogs }

  SettleLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-settle
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  SettleErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref SettleLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  SettleRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: WriteLease
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, validator, attempt, version, term, phase, claim ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ history#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: StoreHistory
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ history#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt SettleLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  WarmSettle:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps Settle warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${SettleFunction.Arn}:stable', !GetAtt SettleFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  ConcludeFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/conclude.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-conclude
      Description: Notes how an execution ended, and reads the lease for its last message.
      Handler: conclude.handler
      Role: !GetAtt ConcludeRole.Arn
      Timeout: 15
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref ConcludeLogs }

  ConcludeLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-conclude
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  ConcludeErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref ConcludeLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  ConcludeRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - approvals#*
                      - history#*
                      - watch#*
                      - watcher#*
                      - survey#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: SeeExecutions
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: NoteAttempt
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ history#*#attempts ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteReported
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ incident#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: WithdrawRequest
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, state, expiresAtMs, version ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: CountStarts
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#starts#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: RecordAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:PutItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ watch##alert#*#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: DeferAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:UpdateItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#topic ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt ConcludeLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  # ===== Fencing =====
  # The functions and SSM documents that prove that the old holder cannot sign, make it a standby again, and test the fences.
  FenceDocument:
    Type: AWS::SSM::Document
    Condition: Home
    Properties:
      Name: !Sub ${AWS::StackName}-fence
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content: { Fn::Transform: { Name: AWS::Include, Parameters: { Location: infra/documents/fence.yaml } } }

  FenceFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/fence.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-fence
      Description: One pass over every accepted kind of evidence.
      Handler: fence.handler
      Role: !GetAtt FenceRole.Arn
      VpcConfig: !If
        - HasPowerNetwork
        - { SubnetIds: !Ref PowerSubnetIds, SecurityGroupIds: !Ref PowerSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 512
      LoggingConfig: { LogGroup: !Ref FenceLogs }

  FenceLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-fence
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  FenceErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref FenceLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  FenceRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: [ lease#*, node#*, config#*, approval#*, approvals#*, fence#*, watch#*#home, history#*#attempts ]
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: StoreIntent
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ fence#*, config##order#*, config#*#command#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: WriteLease
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, validator, attempt, version, term, phase, claim, evidence ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: SendThisDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${FenceDocument}
              - Sid: ToMachinesOfThisStack
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                Condition: { StringEquals: { ssm:resourceTag/baton: !Ref AWS::StackName } }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ ssm:ListCommands, ssm:GetCommandInvocation ]
                Resource: '*'
              - Sid: CutPower
                Effect: Allow
                Action: ec2:StopInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: { StringEquals: { ec2:ResourceTag/baton: !Ref AWS::StackName } }
              - Sid: SeePower
                Effect: Allow
                Action: [ ec2:DescribeInstances, ec2:DescribeInstanceTypes ]
                Resource: '*'
              - Sid: ReadPowerSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/power/*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: Reach
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::*:role/${AWS::StackName}-reach-*-fence
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt FenceLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasPowerNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-fence
          - !Ref AWS::NoValue

  WarmFence:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps Fence warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${FenceFunction.Arn}:stable', !GetAtt FenceFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  RejoinDocument:
    Type: AWS::SSM::Document
    Condition: Home
    Properties:
      Name: !Sub ${AWS::StackName}-rejoin
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content: { Fn::Transform: { Name: AWS::Include, Parameters: { Location: infra/documents/rejoin.yaml } } }

  RejoinFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/rejoin.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-rejoin
      Description: Makes the old node a standby again, without a key.
      Handler: rejoin.handler
      Role: !GetAtt RejoinRole.Arn
      VpcConfig: !If
        - HasPowerNetwork
        - { SubnetIds: !Ref PowerSubnetIds, SecurityGroupIds: !Ref PowerSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 100
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref RejoinLogs }

  RejoinLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-rejoin
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  RejoinErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref RejoinLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  RejoinRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - quarantine#*
                      - fence#*
                      - fleet
                      - pause#*
                      - breaker#*
                      - watch#*
                      - history#*#attempts
                      - survey#*
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CallGuards
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, call ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: Quarantine
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ quarantine#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: SendThisDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${RejoinDocument}
              - Sid: ToMachinesOfThisStack
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                Condition: { StringEquals: { ssm:resourceTag/baton: !Ref AWS::StackName } }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ ssm:ListCommands, ssm:GetCommandInvocation ]
                Resource: '*'
              - Sid: RestorePower
                Effect: Allow
                Action: ec2:StartInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: { StringEquals: { ec2:ResourceTag/baton: !Ref AWS::StackName } }
              - Sid: AttachEncryptedVolumes
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !Sub arn:${AWS::Partition}:kms:${AWS::Region}:*:key/*
                Condition:
                  Bool: { kms:GrantIsForAWSResource: 'true' }
                  StringEquals: { kms:ViaService: !Sub 'ec2.${AWS::Region}.${AWS::URLSuffix}' }
              - Sid: NotePowerOn
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ fence#*#cut#*, config##order#*, config#*#command#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - { Sid: SeePower, Effect: Allow, Action: ec2:DescribeInstances, Resource: '*' }
              - Sid: ReadPowerSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/power/*
              - Sid: Reach
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::*:role/${AWS::StackName}-reach-*-rejoin
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt RejoinLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasPowerNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-rejoin
          - !Ref AWS::NoValue

  RejoinSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Takes back quarantined nodes that work again.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt RejoinFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{"sweep":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  InspectDocument:
    Type: AWS::SSM::Document
    Condition: Home
    Properties:
      Name: !Sub ${AWS::StackName}-inspect
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content: { Fn::Transform: { Name: AWS::Include, Parameters: { Location: infra/documents/inspect.yaml } } }

  FenceTestFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ drills/fence-test.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-fence-test
      Description: Tries every fence that acts on a machine. Stops a standby only on request.
      Handler: fence-test.handler
      Role: !GetAtt FenceTestRole.Arn
      VpcConfig: !If
        - HasPowerNetwork
        - { SubnetIds: !Ref PowerSubnetIds, SecurityGroupIds: !Ref PowerSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 900
      MemorySize: 256
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 3600
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref FenceTestLogs }

  FenceTestLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-fence-test
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  FenceTestRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: [ lease#*, config#*, fleet, fence-test#*, node#*, watch#*#home, fence##cut#server#* ]
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteFenceTest
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: [ fence-test#*, config##switch#*, config##stop-loss#*, fence##cut#server#*, config##order#* ]
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CallGuards
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, call ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: SendThisDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${InspectDocument}
              - Sid: ToMachinesOfThisStack
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                Condition: { StringEquals: { ssm:resourceTag/baton: !Ref AWS::StackName } }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ ssm:ListCommands, ssm:GetCommandInvocation ]
                Resource: '*'
              - Sid: AskToCutPower
                Effect: Allow
                Action: ec2:StopInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: { StringEquals: { ec2:ResourceTag/baton: !Ref AWS::StackName } }
              - Sid: SeeStopProtection
                Effect: Allow
                Action: ec2:DescribeInstanceAttribute
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: { StringEquals: { ec2:ResourceTag/baton: !Ref AWS::StackName } }
              - Sid: SeePower
                Effect: Allow
                Action: [ ec2:DescribeInstances, ec2:DescribeInstanceTypes, ec2:DescribeSpotInstanceRequests ]
                Resource: '*'
              - Sid: ReadPowerSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/power/*
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: Reach
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::*:role/${AWS::StackName}-reach-*-fence-test
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt FenceTestLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasPowerNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-fence-test
          - !Ref AWS::NoValue

  FenceTestSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Tests the fences as often as FenceTestEvery says.
      ScheduleExpression: !If [ DailyFenceTest, rate(22 hours), !Ref FenceTestEvery ]
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt FenceTestFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 4 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  FenceTestFailed:
    Type: AWS::CloudWatch::Alarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FenceTestFailed
      AlarmDescription: !Join
        - ' '
        - - 'baton fence-test - A fence that a failover would use failed its last test, or has not passed one for 26 hours. Risk of two signers: no. A failover may find no proof, and then no node signs.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FenceTestFailed.md'
            - 'Runbook: docs/runbooks/FenceTestFailed.md'
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: FencesFailed
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Maximum
        - Id: m2
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: FenceTestAgeHours
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Maximum
        - { Id: 'e1', Expression: '(FILL(m1, 1) >= 1) || (FILL(m2, 9999) >= 26)', Label: failed, ReturnData: true }
      EvaluationPeriods: 5
      DatapointsToAlarm: 5
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: breaching
      WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 15, OnlyStartEvaluatingAfterWarmUpPeriodEnds: true }

  # ===== Key release =====
  # The KMS key that seals the validators' keys, and the functions that release a key to the holder.
  CustodyKey:
    Type: AWS::KMS::Key
    Condition: Home
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub Baton ${AWS::StackName}, keys of validators
      EnableKeyRotation: true
      PendingWindowInDays: 30
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KeyPolicy:
        Version: '2012-10-17'
        Statement:
          - Sid: Administer
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action:
              - kms:CancelKeyDeletion
              - kms:CreateAlias
              - kms:DeleteAlias
              - kms:DescribeKey
              - kms:DisableKey
              - kms:DisableKeyRotation
              - kms:EnableKey
              - kms:EnableKeyRotation
              - kms:GetKeyPolicy
              - kms:GetKeyRotationStatus
              - kms:ListGrants
              - kms:ListKeyPolicies
              - kms:ListKeyRotations
              - kms:ListResourceTags
              - kms:PutKeyPolicy
              - kms:RetireGrant
              - kms:RevokeGrant
              - kms:ScheduleKeyDeletion
              - kms:TagResource
              - kms:UntagResource
              - kms:UpdateAlias
              - kms:UpdateKeyDescription
            Resource: '*'
          - Sid: Seal
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:GenerateDataKey
            Resource: '*'
            Condition:
              ArnLike:
                aws:PrincipalArn:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-custodian_*
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator
                    - !Ref AWS::NoValue
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-operator_*
                    - !Ref AWS::NoValue
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
              'Null': { kms:EncryptionContext:validator: 'false' }
              StringNotLike: { kms:EncryptionContext:validator: baton-self-test-* }
          - Sid: OpenVault
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:ReEncryptFrom
            Resource: '*'
            Condition:
              ArnLike:
                aws:PrincipalArn:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-custodian_*
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator
                    - !Ref AWS::NoValue
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-operator_*
                    - !Ref AWS::NoValue
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
              'Null': { kms:EncryptionContext:validator: 'false' }
              Bool: { kms:ReEncryptOnSameKey: 'true' }
          - !If
            - CarriesTo
            - Sid: CarryOut
              Effect: Allow
              Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
              Action: kms:ReEncryptFrom
              Resource: '*'
              Condition:
                ArnLike:
                  aws:PrincipalArn:
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-custodian_*
                    - !If
                      - OnePerson
                      - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator
                      - !Ref AWS::NoValue
                    - !If
                      - OnePerson
                      - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-operator_*
                      - !Ref AWS::NoValue
                ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
                'Null': { kms:EncryptionContext:validator: 'false' }
            - !Ref AWS::NoValue
          - !If
            - CarriesFrom
            - Sid: CarryIn
              Effect: Allow
              Principal: { AWS: !Ref CarryFromRoleArn }
              Action: kms:ReEncryptTo
              Resource: '*'
              Condition:
                ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
                'Null': { kms:EncryptionContext:validator: 'false' }
                StringNotLike: { kms:EncryptionContext:validator: baton-self-test-* }
            - !Ref AWS::NoValue
          - Sid: SealForNode
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:ReEncryptTo
            Resource: '*'
            Condition:
              ArnLike:
                aws:PrincipalArn:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-custodian_*
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator
                    - !Ref AWS::NoValue
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-operator_*
                    - !Ref AWS::NoValue
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null':
                kms:EncryptionContext:validator: 'false'
                kms:EncryptionContext:node: 'false'
                kms:EncryptionContext:term: 'false'
              Bool: { kms:ReEncryptOnSameKey: 'true' }
          - Sid: GrantToNode
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:CreateGrant
            Resource: '*'
            Condition:
              ArnLike:
                aws:PrincipalArn:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-custodian_*
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator
                    - !Ref AWS::NoValue
                  - !If
                    - OnePerson
                    - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${AWS::StackName}-operator_*
                    - !Ref AWS::NoValue
              StringEquals: { kms:GrantConstraintType: EncryptionContextEquals }
              StringLike:
                kms:GranteePrincipal:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${NodeRolePrefix}*
                  - !Sub arn:${AWS::Partition}:sts::${AWS::AccountId}:assumed-role/${NodeRolePrefix}*/*
              ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null':
                kms:GrantOperations: 'false'
                kms:EncryptionContext:validator: 'false'
                kms:EncryptionContext:node: 'false'
                kms:EncryptionContext:term: 'false'
          - Sid: SealThrowaway
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:GenerateDataKey
            Resource: '*'
            Condition:
              ArnEquals:
                aws:PrincipalArn: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
              StringLike: { kms:EncryptionContext:validator: baton-self-test-* }
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null': { kms:EncryptionContext:validator: 'false' }
          - Sid: GrantToSelfTest
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:CreateGrant
            Resource: '*'
            Condition:
              ArnEquals:
                aws:PrincipalArn:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
              StringEquals:
                kms:GrantConstraintType: EncryptionContextEquals
                kms:GranteePrincipal: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
              StringLike: { kms:EncryptionContext:validator: baton-self-test-* }
              ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null':
                kms:GrantOperations: 'false'
                kms:EncryptionContext:validator: 'false'
                kms:EncryptionContext:node: 'false'
                kms:EncryptionContext:term: 'false'

  ReleaseKeyFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/release-key.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-release-key
      Description: Seals the key for the new holder and publishes it with the lease, only from FENCED.
      Handler: release-key.handler
      Role: !GetAtt ReleaseKeyRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref ReleaseKeyLogs }

  ReleaseKeyLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-release-key
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  ReleaseKeyErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref ReleaseKeyLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  ReleaseKeyRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      RoleName: !Sub ${AWS::StackName}-release-key
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - signed#*
                      - vault#*
                      - breaker#*
                      - quarantine#*
                      - table
                      - fleet
                      - survey#rehearsal#*
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteRehearsal
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ survey#rehearsal#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: Quarantine
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ quarantine#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: WriteLease
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes: [ pk, validator, attempt, version, term, phase, claim, holder, releasedTerm, sealed, watermark ]
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: NameKeys
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ node##keys#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: OpenVault
                Effect: Allow
                Action: kms:ReEncryptFrom
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
                  'Null': { kms:EncryptionContext:validator: 'false' }
              - Sid: SealForNode
                Effect: Allow
                Action: kms:ReEncryptTo
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
                  Bool: { kms:ReEncryptOnSameKey: 'true' }
              - Sid: GrantToNode
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  StringEquals: { kms:GrantConstraintType: EncryptionContextEquals }
                  StringLike:
                    kms:GranteePrincipal:
                      - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${NodeRolePrefix}*
                      - !Sub arn:${AWS::Partition}:sts::${AWS::AccountId}:assumed-role/${NodeRolePrefix}*/*
                  ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:GrantOperations: 'false'
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
              - Sid: GrantToSelfTest
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  StringEquals:
                    kms:GrantConstraintType: EncryptionContextEquals
                    kms:GranteePrincipal: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
                  StringLike: { kms:EncryptionContext:validator: baton-self-test-* }
                  ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:GrantOperations: 'false'
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt ReleaseKeyLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-release-key
          - !Ref AWS::NoValue

  WarmReleaseKey:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Keeps ReleaseKey warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${ReleaseKeyFunction.Arn}:stable', !GetAtt ReleaseKeyFunction.Arn ]
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  RehearsalSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Rehearses the release of each key once a day, as a KMS dry run.
      ScheduleExpression: rate(1 hour)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt ReleaseKeyFunction.Arn
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"rehearse":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 600, MaximumRetryAttempts: 2 }

  ReinstateFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ failover/reinstate.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-reinstate
      Description: Gives the current holder a new term.
      Handler: reinstate.handler
      Role: !GetAtt ReinstateRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 30
      MemorySize: 256
      LoggingConfig: { LogGroup: !Ref ReinstateLogs }

  ReinstateLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-reinstate
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  ReinstateErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref ReinstateLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  ReinstateRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      RoleName: !Sub ${AWS::StackName}-reinstate
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: [ lease#*, node#*, config#*, signed#*, vault#*, breaker#*, approval#*, quarantine#*, table ]
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: LogVotes
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ signed#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: WriteLease
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - validator
                      - attempt
                      - version
                      - term
                      - phase
                      - claim
                      - holder
                      - candidate
                      - releasedTerm
                      - evidence
                      - sealed
                      - watermark
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: NameKeys
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ node##keys#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: OpenVault
                Effect: Allow
                Action: kms:ReEncryptFrom
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
                  'Null': { kms:EncryptionContext:validator: 'false' }
              - Sid: SealForNode
                Effect: Allow
                Action: kms:ReEncryptTo
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
                  Bool: { kms:ReEncryptOnSameKey: 'true' }
              - Sid: GrantToNode
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  StringEquals: { kms:GrantConstraintType: EncryptionContextEquals }
                  StringLike:
                    kms:GranteePrincipal:
                      - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${NodeRolePrefix}*
                      - !Sub arn:${AWS::Partition}:sts::${AWS::AccountId}:assumed-role/${NodeRolePrefix}*/*
                  ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:GrantOperations: 'false'
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
              - Sid: GrantToSelfTest
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  StringEquals:
                    kms:GrantConstraintType: EncryptionContextEquals
                    kms:GranteePrincipal: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
                  StringLike: { kms:EncryptionContext:validator: baton-self-test-* }
                  ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null':
                    kms:GrantOperations: 'false'
                    kms:EncryptionContext:validator: 'false'
                    kms:EncryptionContext:node: 'false'
                    kms:EncryptionContext:term: 'false'
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt ReinstateLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-reinstate
          - !Ref AWS::NoValue

  # ===== Watch =====
  # The functions that probe the chains and start failovers, with their schedules and alarms.
  WatchFunction:
    Type: AWS::Serverless::Function
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ watch/watch.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-watch
      Description: Probes every validator every few seconds and starts a failover on a verdict.
      Handler: watch.handler
      Role: !GetAtt WatchRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 120
      MemorySize: !Ref WatchMemoryMb
      EventInvokeConfig: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }
      LoggingConfig: { LogGroup: !Ref WatchLogs }

  WatchLogs:
    Type: AWS::Logs::LogGroup
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-watch
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  WatchErrorFilter:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref WatchLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  WatchRole:
    Type: AWS::IAM::Role
    Metadata: { cfn-lint: { config: { ignore_checks: [ W1031, W1032 ] } } }
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:BatchGetItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - member#*
                      - config#*
                      - fleet
                      - pause#*
                      - breaker#*
                      - history#*
                      - quarantine#*
                      - approvals##incident#*
                      - batch#*
                      - survey#*
                      - !Sub watch#*#${VantageName}
                      - watch#*#home
                      - !Sub watcher#${VantageName}#*
                      - !Sub watcher#${VantageName}
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: HearBell
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition: { ForAllValues:StringEquals: { dynamodb:LeadingKeys: [ bell ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: Remember
                Effect: Allow
                Action: [ dynamodb:PutItem, dynamodb:DeleteItem ]
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ !Sub 'watch#*#${VantageName}' ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: RecordIncident
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ watch##machine* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteAttempt
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ history#*#attempts ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadRequest
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, approvals#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CallGuards
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, call ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: Freeze
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#suspicions ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CountStarts
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#starts#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: HandOver
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !If [ Home, !GetAtt LeaseTable.Arn, !Sub '${HomeTableArn}' ]
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ !Sub 'watcher#${VantageName}', !Sub 'watcher#${VantageName}#*' ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: StartFailover
                Effect: Allow
                Action: states:StartExecution
                Resource: !If
                  - Home
                  - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
                  - !Sub ${HomeStateMachineArn}
              - Sid: SeeClaim
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !If
                  - Home
                  - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
                  - !Join [ ':execution:', !Split [ ':stateMachine:', !Sub '${HomeStateMachineArn}:*' ] ]
              - { Sid: WithdrawRequest, Effect: Allow, Action: states:SendTaskFailure, Resource: '*' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - !If
                - Home
                - Sid: DeferAlerts
                  Effect: Allow
                  Action: [ dynamodb:GetItem, dynamodb:UpdateItem ]
                  Resource: !GetAtt LeaseTable.Arn
                  Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#topic ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
                - !Ref AWS::NoValue
              - !If
                - Home
                - Sid: SendThisDocument
                  Effect: Allow
                  Action: ssm:SendCommand
                  Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${InspectDocument}
                - !Ref AWS::NoValue
              - !If
                - Home
                - Sid: ToMachinesOfThisStack
                  Effect: Allow
                  Action: ssm:SendCommand
                  Resource:
                    - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                    - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                  Condition: { StringEquals: { ssm:resourceTag/baton: !Ref AWS::StackName } }
                - !Ref AWS::NoValue
              - !If [ Home, { Sid: FindPing, Effect: Allow, Action: ssm:ListCommands, Resource: '*' }, !Ref AWS::NoValue ]
              - !If
                - Home
                - Sid: DriveDrain
                  Effect: Allow
                  Action: dynamodb:PutItem
                  Resource: !GetAtt LeaseTable.Arn
                  Condition:
                    ForAllValues:StringLike: { dynamodb:LeadingKeys: [ config##drains, batch#*#end ] }
                    'Null': { dynamodb:LeadingKeys: 'false' }
                - !Ref AWS::NoValue
              - !If
                - Home
                - Sid: ListExecutions
                  Effect: Allow
                  Action: states:ListExecutions
                  Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
                - !Ref AWS::NoValue
              - !If
                - Home
                - Sid: SeeTable
                  Effect: Allow
                  Action: dynamodb:DescribeTable
                  Resource: !GetAtt LeaseTable.Arn
                - !Ref AWS::NoValue
              - !If
                - Home
                - Sid: ReadAdoption
                  Effect: Allow
                  Action: dynamodb:GetItem
                  Resource: !GetAtt LeaseTable.Arn
                  Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ table ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
                - !Ref AWS::NoValue
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt WatchLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-watch
          - !Ref AWS::NoValue

  WatchSchedule:
    Type: AWS::Scheduler::Schedule
    Properties:
      Description: Starts the watch each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":0,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule1:
    Type: AWS::Scheduler::Schedule
    Condition: Shards2
    Properties:
      Description: Starts watcher 1 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":1,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule2:
    Type: AWS::Scheduler::Schedule
    Condition: Shards5
    Properties:
      Description: Starts watcher 2 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":2,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule3:
    Type: AWS::Scheduler::Schedule
    Condition: Shards5
    Properties:
      Description: Starts watcher 3 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":3,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule4:
    Type: AWS::Scheduler::Schedule
    Condition: Shards5
    Properties:
      Description: Starts watcher 4 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":4,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule5:
    Type: AWS::Scheduler::Schedule
    Condition: Shards10
    Properties:
      Description: Starts watcher 5 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":5,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule6:
    Type: AWS::Scheduler::Schedule
    Condition: Shards10
    Properties:
      Description: Starts watcher 6 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":6,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule7:
    Type: AWS::Scheduler::Schedule
    Condition: Shards10
    Properties:
      Description: Starts watcher 7 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":7,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule8:
    Type: AWS::Scheduler::Schedule
    Condition: Shards10
    Properties:
      Description: Starts watcher 8 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":8,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  WatchSchedule9:
    Type: AWS::Scheduler::Schedule
    Condition: Shards10
    Properties:
      Description: Starts watcher 9 each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !If [ HasCanaries, !Sub '${WatchFunction.Arn}:stable', !GetAtt WatchFunction.Arn ]
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","shard":9,"shards":${WatchShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  CanarySchedule:
    Type: AWS::Scheduler::Schedule
    Condition: HasCanaries
    Properties:
      Description: Lets the newest Watch look at the canaries, beside the stable one.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt WatchFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"vantage":"${VantageName}","canaries":"${CanaryValidators}"}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  StableWatchEvents:
    Type: AWS::Lambda::EventInvokeConfig
    Condition: HasCanaries
    Properties:
      FunctionName: !Ref WatchFunction
      Qualifier: stable
      MaximumEventAgeInSeconds: 60
      MaximumRetryAttempts: 0

  WatcherSilent:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmName: !Sub ${AWS::StackName}-WatcherSilent
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A watcher has completed no round for 3 minutes. If it is the only one, this stack detects no failure and starts no failover. With several watchers (WatchShards), the others cover its validators. IF DYNAMODB IS DOWN, every active-active validator (custody: gate) and every validator with onControlPlaneLoss: stop has stopped signing, and resumes when the table responds. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}WatcherSilent.md'
            - 'Runbook: docs/runbooks/WatcherSilent.md'
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: WatchRounds
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Sum
        - { Id: 'e1', Expression: 'FILL(m1, 0)', Label: rounds, ReturnData: true }
      EvaluationPeriods: 3
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 15, OnlyStartEvaluatingAfterWarmUpPeriodEnds: true }
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  ValidatorFailing:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-ValidatorFailing
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A validator has been failing for most of 2 minutes, longer than a failover takes. Its policy is watch, an approval is pending, or a failover did not succeed. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}ValidatorFailing.md'
            - 'Runbook: docs/runbooks/ValidatorFailing.md'
      Namespace: Baton
      MetricName: FleetFailing
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Average
      Period: 60
      EvaluationPeriods: 2
      DatapointsToAlarm: 2
      Threshold: !FindInMap [ WatchShards, !Ref WatchShards, HalfOfOne ]
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  ChainUnobservable:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-ChainUnobservable
      AlarmDescription: !Join
        - ' '
        - - 'baton status - For most of 3 minutes, too few vantages could tell whether a validator signs. Baton treats it as alive and starts no failover for it. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}ChainUnobservable.md'
            - 'Runbook: docs/runbooks/ChainUnobservable.md'
      Namespace: Baton
      MetricName: FleetUnobservable
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Average
      Period: 60
      EvaluationPeriods: 3
      DatapointsToAlarm: 3
      Threshold: !FindInMap [ WatchShards, !Ref WatchShards, HalfOfOne ]
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  StartOnAlarmFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ watch/start-on-alarm.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-start-on-alarm
      Description: Starts a failover because an alarm asks for it; Assess decides.
      Handler: start-on-alarm.handler
      Role: !GetAtt StartOnAlarmRole.Arn
      Timeout: 15
      MemorySize: 256
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 300
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref StartOnAlarmLogs }

  StartOnAlarmLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-start-on-alarm
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  StartOnAlarmRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#*, config#*, breaker#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: StartFailover
                Effect: Allow
                Action: states:StartExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
              - Sid: CountStarts
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#starts#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: RecordAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:PutItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ watch##alert#*#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt StartOnAlarmLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  AlarmRule:
    Type: AWS::Events::Rule
    Condition: Home
    Properties:
      Description: An alarm named for a validator starts its failover, through Assess like all others.
      EventPattern:
        source: [ aws.cloudwatch ]
        detail-type: [ CloudWatch Alarm State Change ]
        detail: { alarmName: [ { prefix: !Sub '${AWS::StackName}-failover-' } ], state: { value: [ ALARM ] } }
      Targets:
        - Id: start-on-alarm
          Arn: !GetAtt StartOnAlarmFunction.Arn
          RetryPolicy: { MaximumEventAgeInSeconds: 300, MaximumRetryAttempts: 4 }
          DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  AlarmRulePermission:
    Type: AWS::Lambda::Permission
    Condition: Home
    Properties:
      Action: lambda:InvokeFunction
      FunctionName: !GetAtt StartOnAlarmFunction.Arn
      Principal: events.amazonaws.com
      SourceArn: !GetAtt AlarmRule.Arn

  # ===== Survey =====
  # The function that checks leases, guards and waiting requests every minute, and the alarms on what it finds.
  SurveyFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ survey/survey.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-survey
      Description: Looks once a minute at leases, guards and what waits. Pages about each problem once.
      Handler: survey.handler
      Role: !GetAtt SurveyRole.Arn
      Timeout: 80
      MemorySize: 512
      EventInvokeConfig: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }
      LoggingConfig: { LogGroup: !Ref SurveyLogs }

  SurveyLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-survey
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  SurveyErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref SurveyLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  SurveyRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:BatchGetItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - member#*
                      - config#*
                      - fleet
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - approvals#*
                      - history#*
                      - watch#*
                      - watcher#*
                      - survey#*
                      - fence-test#*
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadSingleItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test, table ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ListIds
                Effect: Allow
                Action: dynamodb:Scan
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk ] }
                  StringEquals: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
                  'Null': { dynamodb:Attributes: 'false' }
              - Sid: Freeze
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#suspicions ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:BatchGetItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - batch
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: SeeClaim
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: KeepNotes
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ survey#*, watch##alert#*#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteNeighbours
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ config#*#neighbours ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: SeeCustodyKey
                Effect: Allow
                Action: kms:DescribeKey
                Resource: !GetAtt CustodyKey.Arn
              - { Sid: SeePrincipals, Effect: Allow, Action: [ iam:ListRoles, iam:ListUsers ], Resource: '*' }
              - Sid: SeeApprovers
                Effect: Allow
                Action: iam:GetGroup
                Resource:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:group/${AWS::StackName}-assume-approver
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:group/${AWS::StackName}-assume-operator
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: DeferAlerts
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:UpdateItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#topic ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt SurveyLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  SurveySchedule:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Starts shard 0 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":0,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule1:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards2
    Properties:
      Description: Starts shard 1 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":1,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule2:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards4
    Properties:
      Description: Starts shard 2 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":2,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule3:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards4
    Properties:
      Description: Starts shard 3 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":3,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule4:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards8
    Properties:
      Description: Starts shard 4 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":4,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule5:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards8
    Properties:
      Description: Starts shard 5 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":5,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule6:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards8
    Properties:
      Description: Starts shard 6 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":6,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule7:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards8
    Properties:
      Description: Starts shard 7 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":7,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule8:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 8 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":8,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule9:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 9 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":9,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule10:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 10 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":10,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule11:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 11 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":11,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule12:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 12 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":12,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule13:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 13 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":13,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule14:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 14 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":14,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySchedule15:
    Type: AWS::Scheduler::Schedule
    Condition: SurveyShards16
    Properties:
      Description: Starts shard 15 of the survey each minute.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SurveyFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: !Sub '{"shard":15,"shards":${SurveyShards}}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SurveySilent:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-SurveySilent
      AlarmDescription: !Join
        - ' '
        - - 'baton status - The survey has not completed for 3 minutes. Baton would not notice two signers, silent guards or pending approvals. Risk of two signers: no new risk, but Baton would not detect it. Check the gates that baton status shows.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}SurveySilent.md', 'Runbook: docs/runbooks/SurveySilent.md' ]
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: SurveyDone
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Sum
        - { Id: 'e1', Expression: 'FILL(m1, 0)', Label: surveys, ReturnData: true }
      EvaluationPeriods: 3
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 15, OnlyStartEvaluatingAfterWarmUpPeriodEnds: true }
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  TwoSignersSuspected:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-TwoSignersSuspected
      AlarmDescription: !Join
        - ' '
        - - 'baton status - Two nodes of one validator reported an open gate in four checks, 12 s apart. A normal handover never does that. Stop the node that is not the holder immediately. Risk of two signers: YES. This alarm fires on the first data point, even for paused validators.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}TwoSignersSuspected.md'
            - 'Runbook: docs/runbooks/TwoSignersSuspected.md'
      Namespace: Baton
      MetricName: TwoSigners
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: [ !Ref Topic ]

  NeedsPerson:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-NeedsPerson
      AlarmDescription: !Join
        - ' '
        - - "baton status - For 2 minutes, a validator has been in a state that Baton has not resolved by itself. It is in phase FENCING or FENCED with no failover running, an item is unreadable, or the holder's guard reports distress. Risk of two signers: only if a standby has its own key, a node was cloned, or the fleet is frozen over a suspected double signature."
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}NeedsPerson.md', 'Runbook: docs/runbooks/NeedsPerson.md' ]
      Namespace: Baton
      MetricName: NeedsPerson
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      DatapointsToAlarm: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  GuardSilent:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-GuardSilent
      AlarmDescription: !Join
        - ' '
        - - 'baton status - The guard of a node has not reported for 3 minutes. The node may be down. A standby without a guard cannot take over. A holder without a guard cannot prove by itself that it has stopped. Risk of two signers: no.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}GuardSilent.md', 'Runbook: docs/runbooks/GuardSilent.md' ]
      Namespace: Baton
      MetricName: GuardsSilent
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  GuardUnarmed:
    Type: AWS::CloudWatch::Alarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-GuardUnarmed
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A guard that should stop signing when it cannot read the lease is not armed in this term. Baton therefore cannot use lapsed as evidence. Risk of two signers: no. A failover may be slower, but it is no less safe.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}GuardUnarmed.md', 'Runbook: docs/runbooks/GuardUnarmed.md' ]
      Namespace: Baton
      MetricName: GuardsUnarmed
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 15
      DatapointsToAlarm: 15
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: ignore

  StandbyNotReady:
    Type: AWS::CloudWatch::Alarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-StandbyNotReady
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A standby has been unable to take over for 15 minutes. It is not synced, lags behind, runs an incompatible build, or reports distress. Risk of two signers: only if a standby has its own key, which also fires NeedsPerson.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}StandbyNotReady.md'
            - 'Runbook: docs/runbooks/StandbyNotReady.md'
      Namespace: Baton
      MetricName: StandbysNotReady
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 15
      DatapointsToAlarm: 15
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: ignore

  ApprovalWaiting:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-ApprovalWaiting
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A plan or an attestation is waiting for an answer. Nothing moves until someone answers, and nothing moves if the question expires. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}ApprovalWaiting.md'
            - 'Runbook: docs/runbooks/ApprovalWaiting.md'
      Namespace: Baton
      MetricName: ApprovalWaitingSeconds
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: !Ref ApprovalWaitingSeconds
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]
      OKActions: !If [ EssentialAtHome, [ !Ref Topic ], !Ref AWS::NoValue ]

  DutyHealthCritical:
    Type: AWS::CloudWatch::Alarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-DutyHealthCritical
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A validator is jailed, is heading for a penalty, or has another critical duty health condition. Baton has sent an alert that names it, so this alarm notifies nobody. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}DutyHealthCritical.md'
            - 'Runbook: docs/runbooks/DutyHealthCritical.md'
      Namespace: Baton
      MetricName: DutyHealthCritical
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      DatapointsToAlarm: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: ignore

  DutyHealthSilent:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-DutyHealthSilent
      AlarmDescription: !Join
        - ' '
        - - "baton status - The watch runs, but has stopped saving a validator's duty health, or cannot publish a critical alert about it. You would not hear of a coming penalty. Risk of two signers: no."
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}DutyHealthSilent.md'
            - 'Runbook: docs/runbooks/DutyHealthSilent.md'
      Namespace: Baton
      MetricName: DutyHealthSilent
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 5
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  FleetPaused:
    Type: AWS::CloudWatch::Alarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FleetPaused
      AlarmDescription: !Join
        - ' '
        - - 'baton status - Every validator is paused, so no failover will start and ValidatorNeedsHuman is suppressed. This alarm notifies nobody. Risk of two signers: no. TwoSignersSuspected still fires.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}FleetPaused.md', 'Runbook: docs/runbooks/FleetPaused.md' ]
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: FleetPaused
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Minimum
        - { Id: 'e1', Expression: 'FILL(m1, 0)', Label: paused, ReturnData: true }
      EvaluationPeriods: 3
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching

  # ===== Drills =====
  # The scheduled drills (with DrillsEnabled), and the alarm for a validator that has not been moved for too long.
  DrillFunction:
    Type: AWS::Serverless::Function
    Condition: HasDrills
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ drills/drill.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-drill
      Description: Starts a drill when one is due and nothing else happens; Assess decides.
      Handler: drill.handler
      Role: !GetAtt DrillRole.Arn
      Timeout: 60
      MemorySize: 512
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 300
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref DrillLogs }

  DrillLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasDrills
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-drill
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  DrillRole:
    Type: AWS::IAM::Role
    Condition: HasDrills
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - fleet
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - approvals#*
                      - history#*
                      - watch#*
                      - watcher#*
                      - survey#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: SeeClaim
                Effect: Allow
                Action: states:DescribeExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: StartDrill
                Effect: Allow
                Action: [ states:ListExecutions, states:StartExecution ]
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt DrillLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  DrillSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: HasDrills
    Properties:
      Description: Asks every ten minutes whether a drill is due.
      ScheduleExpression: rate(10 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt DrillFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 300, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  DrillOverdue:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-DrillOverdue
      AlarmDescription: !Join
        - ' '
        - - 'baton switchover VALIDATOR - A validator has not changed its holder for DrillOverdueDays days, so its failover is untested. Plan a switchover during working hours. Risk of two signers: no.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}DrillOverdue.md', 'Runbook: docs/runbooks/DrillOverdue.md' ]
      Namespace: Baton
      MetricName: DrillAgeDays
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 5
      Threshold: !Ref DrillOverdueDays
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: [ !Ref Topic ]

  # ===== Clean-up =====
  # The scheduled function that revokes the KMS grants of past terms and deletes the records of old moves.
  PruneFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ prune/prune.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-prune
      Description: Revokes the grants of past terms, and deletes the items of old moves.
      Handler: prune.handler
      Role: !GetAtt PruneRole.Arn
      Timeout: 900
      MemorySize: 512
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 3600
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref PruneLogs }

  PruneLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-prune
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  PruneRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ListIds
                Effect: Allow
                Action: dynamodb:Scan
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk ] }
                  StringEquals: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
                  'Null': { dynamodb:Attributes: 'false' }
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#*, approvals#*, batch#*#approval, config##drains, watch##machines#home ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: Stamp
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ stamp#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: DeleteOld
                Effect: Allow
                Action: dynamodb:DeleteItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - stamp#*
                      - approval#*
                      - looks#*
                      - batch#*
                      - approvals##incident#*
                      - incident#*
                      - slack#*
                      - watch##alert#*
                      - fence#*
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: KeepPowerCuts
                Effect: Deny
                Action: dynamodb:DeleteItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAnyValue:StringLike: { dynamodb:LeadingKeys: [ fence#*#cut#* ] } }
              - Sid: RevokeOld
                Effect: Allow
                Action: [ kms:ListGrants, kms:RevokeGrant ]
                Resource: !GetAtt CustodyKey.Arn
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt PruneLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  PruneSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: Home
    Properties:
      Description: Removes what old moves have left behind.
      ScheduleExpression: rate(1 day)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt PruneFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 4 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  # ===== Self-test =====
  # The function with which `baton doctor --self-test` tests the stack on a throwaway validator.
  SelfTestFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ self-test/self-test.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-self-test
      Description: Tests the deployed stack with a throwaway validator and key.
      Handler: self-test.handler
      Role: !GetAtt SelfTestRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 110
      MemorySize: 512
      Environment:
        Variables: { BATON_APPROVALS_URL: !Sub 'https://${ApprovalsApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}' }
      LoggingConfig: { LogGroup: !Ref SelfTestLogs }

  SelfTestLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-self-test
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  SelfTestRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      RoleName: !Sub ${AWS::StackName}-self-test
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ThrowawayLease
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:UpdateItem, dynamodb:DeleteItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#baton-self-test-*, self-test ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ThrowawayEnrol
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ config#baton-self-test-*, vault#baton-self-test-*, node#baton-self-test-* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ThrowawayCleanUp
                Effect: Allow
                Action: dynamodb:DeleteItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - config#baton-self-test-*
                      - vault#baton-self-test-*
                      - node#baton-self-test-*
                      - signed#baton-self-test-*
                      - history#baton-self-test-*
                      - fence#baton-self-test-*
                      - quarantine#baton-self-test-*
                      - approvals#baton-self-test-*
                      - approval#00000000000000000000*
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ThrowawayAnswer
                Effect: Allow
                Action: execute-api:Invoke
                Resource: !Sub arn:${AWS::Partition}:execute-api:${AWS::Region}:${AWS::AccountId}:${ApprovalsApi}/$default/POST/self-test/answers
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: ThrowawaySeal
                Effect: Allow
                Action: kms:GenerateDataKey
                Resource: !GetAtt CustodyKey.Arn
                Condition:
                  StringLike: { kms:EncryptionContext:validator: baton-self-test-* }
                  ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
                  'Null': { kms:EncryptionContext:validator: 'false' }
              - Sid: ThrowawayGrants
                Effect: Allow
                Action: kms:ListGrants
                Resource: !GetAtt CustodyKey.Arn
              - Sid: StartFailover
                Effect: Allow
                Action: states:StartExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
              - Sid: ThrowawayFollow
                Effect: Allow
                Action: [ states:DescribeExecution, states:GetExecutionHistory ]
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:baton-self-test-*
              - Sid: SearchOwnLog
                Effect: Allow
                Action: logs:FilterLogEvents
                Resource: !GetAtt SelfTestLogs.Arn
              - Sid: TestLogGroups
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents, logs:GetLogEvents ]
                Resource:
                  - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/lambda/${AWS::StackName}-*:log-stream:self-test
                  - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/vendedlogs/*/${AWS::StackName}-*:log-stream:self-test
              - Sid: SeeMonitoring
                Effect: Allow
                Action: [ logs:DescribeLogGroups, cloudwatch:DescribeAlarms, cloudwatch:GetMetricStatistics ]
                Resource: '*'
              - Sid: UseTestAlarm
                Effect: Allow
                Action:
                  - cloudwatch:PutMetricAlarm
                  - cloudwatch:SetAlarmState
                  - cloudwatch:DescribeAlarmHistory
                  - cloudwatch:DeleteAlarms
                Resource: !Sub arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:${AWS::StackName}-self-test-*
              - Sid: OnlyNotify
                Effect: Deny
                Action: cloudwatch:PutMetricAlarm
                Resource: !Sub arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:${AWS::StackName}-self-test-*
                Condition: { ForAnyValue:StringNotEquals: { cloudwatch:AlarmActions: [ !Ref Topic ] } }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: ReadVantages
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ fleet, config#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt SelfTestLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-self-test
          - !Ref AWS::NoValue

  # ===== Requests and approvals =====
  # The HTTP API, and the functions that take operators' requests and answers, identified by IAM.
  ApprovalsApi:
    Type: AWS::Serverless::HttpApi
    Condition: Home
    Properties:
      Name: !Sub ${AWS::StackName}-approvals
      StageName: $default
      Auth: { EnableIamAuthorizer: true, DefaultAuthorizer: AWS_IAM }
      DefaultRouteSettings: { ThrottlingRateLimit: !Ref ApprovalsPerSecond, ThrottlingBurstLimit: 10 }
      AccessLogSettings:
        DestinationArn: !GetAtt ApprovalsLogs.Arn
        Format: '{"requestId":"$context.requestId","at":"$context.requestTime","route":"$context.routeKey","status":"$context.status", "caller":"$context.identity.userArn","latencyMs":"$context.responseLatency"}'
      Tags: { baton: !Ref AWS::StackName }

  ApprovalsLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/vendedlogs/apigateway/${AWS::StackName}-approvals
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  AnswerFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/answer.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-answer
      Description: Counts the answer of a person whom API Gateway has identified.
      Handler: answer.handler
      Role: !GetAtt AnswerRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 15
      MemorySize: 256
      Events:
        Post: { Type: HttpApi, Properties: { ApiId: !Ref ApprovalsApi, Method: POST, Path: /answers } }
        SelfTest: { Type: HttpApi, Properties: { ApiId: !Ref ApprovalsApi, Method: POST, Path: /self-test/answers } }
      LoggingConfig: { LogGroup: !Ref AnswerLogs }

  AnswerLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-answer
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  AnswerErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref AnswerLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  AnswerRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, approvals#*, config#*, looks#*, node#*, batch#*#end ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CountAnswer
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, looks#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - { Sid: WakeExecution, Effect: Allow, Action: states:SendTaskSuccess, Resource: '*' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt AnswerLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-answer
          - !Ref AWS::NoValue

  TakeRequestFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/take-request.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-take-request
      Description: Starts a move or sends a notice for a person whom API Gateway has identified.
      Handler: take-request.handler
      Role: !GetAtt TakeRequestRole.Arn
      Timeout: 15
      MemorySize: 1024
      Events: { Post: { Type: HttpApi, Properties: { ApiId: !Ref ApprovalsApi, Method: POST, Path: /requests } } }
      LoggingConfig: { LogGroup: !Ref TakeRequestLogs }

  TakeRequestLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-take-request
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  TakeRequestErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: Home
    Properties:
      LogGroupName: !Ref TakeRequestLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', MetricValue: '1' } ]

  TakeRequestRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: [ dynamodb:GetItem, dynamodb:BatchGetItem ]
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ breaker#suspicions, breaker#clearance, fleet, config#*, lease#*, batch#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: Drain
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ config##drains, batch#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: BeginTest
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, id, code, sentAtMs, by, unansweredSinceMs, relays ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: StartFailover
                Effect: Allow
                Action: states:StartExecution
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt TakeRequestLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  # ===== Alerts =====
  # The SNS topic for all alerts, the relay to pagers (with RelayEnabled), the test alert and the dead-letter queue.
  Topic:
    Type: AWS::SNS::Topic
    Properties:
      DisplayName: Baton
      KmsMasterKeyId: !GetAtt TableKey.Arn
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]

  TopicPolicy:
    Type: AWS::SNS::TopicPolicy
    Properties:
      Topics: [ !Ref Topic ]
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: AlarmsOfThisAccount
            Effect: Allow
            Principal: { Service: cloudwatch.amazonaws.com }
            Action: sns:Publish
            Resource: !Ref Topic
            Condition: { StringEquals: { aws:SourceAccount: !Ref AWS::AccountId } }
          - !If
            - HasLegacyRights
            - !Ref AWS::NoValue
            - Sid: OnlyBaton
              Effect: Deny
              Principal: '*'
              Action: sns:Publish
              Resource: !Ref Topic
              Condition:
                Bool: { aws:PrincipalIsAWSService: 'false' }
                ArnNotEquals:
                  aws:PrincipalArn:
                    - !GetAtt WatchRole.Arn
                    - !If [ Home, !GetAtt SurveyRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt StartOnAlarmRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt FailoverRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt RequestApprovalRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt ConcludeRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt TakeRequestRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt AnswerRole.Arn, !Ref AWS::NoValue ]
                    - !If [ Home, !GetAtt SelfTestRole.Arn, !Ref AWS::NoValue ]
                    - !If [ HasSlack, !GetAtt SlackRole.Arn, !Ref AWS::NoValue ]
                    - !If [ HasAlertTest, !GetAtt AlertTestRole.Arn, !Ref AWS::NoValue ]
          - Sid: OnlyEncrypted
            Effect: Deny
            Principal: '*'
            Action: sns:Publish
            Resource: !Ref Topic
            Condition: { Bool: { aws:SecureTransport: 'false' } }

  EmailSubscription:
    Type: AWS::SNS::Subscription
    Condition: HasEmail
    Properties: { TopicArn: !Ref Topic, Protocol: email, Endpoint: !Ref AlertEmail }

  RelayFunction:
    Type: AWS::Serverless::Function
    Condition: HasRelay
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/relay.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-relay
      Description: Forwards the alerts of the topic to pagers, chats and webhooks, and sends the heartbeat.
      Handler: relay.handler
      Role: !GetAtt RelayRole.Arn
      Timeout: 120
      MemorySize: 256
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 3600
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref RelayLogs }

  RelayLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasRelay
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-relay
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  RelayRole:
    Type: AWS::IAM::Role
    Condition: HasRelay
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ relay, outbox#relay#*, outbox#slack, watcher#home, watcher#home#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteTaken
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ relay ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: Queue
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#relay#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: NoteTest
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, id, relays ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: SeeSubscribers, Effect: Allow, Action: sns:ListSubscriptionsByTopic, Resource: !Ref Topic }
              - Sid: ReadRelay
                Effect: Allow
                Action: ssm:GetParameter
                Resource:
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/relay
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/relay.moving
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt RelayLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  RelaySubscription:
    Type: AWS::SNS::Subscription
    Condition: HasRelay
    Properties: { TopicArn: !Ref Topic, Protocol: lambda, Endpoint: !GetAtt RelayFunction.Arn }

  HeartbeatSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: HasRelay
    Properties:
      Description: Pings the heartbeat URL of the relay, if it has one and Watch is running.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt RelayFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{"heartbeat":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  RelayPermission:
    Type: AWS::Lambda::Permission
    Condition: HasRelay
    Properties:
      Action: lambda:InvokeFunction
      FunctionName: !GetAtt RelayFunction.Arn
      Principal: sns.amazonaws.com
      SourceArn: !Ref Topic

  AlertTestFunction:
    Type: AWS::Serverless::Function
    Condition: HasAlertTest
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ drills/alert-test.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-alert-test
      Description: Sends a test the way that alerts take; somebody acknowledges it.
      Handler: alert-test.handler
      Role: !GetAtt AlertTestRole.Arn
      Timeout: 15
      MemorySize: 256
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 3600
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref AlertTestLogs }

  AlertTestLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasAlertTest
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-alert-test
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  AlertTestRole:
    Type: AWS::IAM::Role
    Condition: HasAlertTest
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: BeginTest
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, id, code, sentAtMs, by, unansweredSinceMs, relays ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: SendTest, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt AlertTestLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  AlertTestSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: HasAlertTest
    Properties:
      Description: Sends an alert test as often as AlertTestEvery says.
      ScheduleExpression: !Ref AlertTestEvery
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt AlertTestFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 4 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  AlertDeliveryUntested:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-AlertDeliveryUntested
      AlarmDescription: !Join
        - ' '
        - - 'baton alert-test --status - No alert test was acknowledged for AlertTestOverdueDays days, or a test has gone unanswered for AlertTestAnswerHours hours. A real page might not arrive. Risk of two signers: no.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}AlertDeliveryUntested.md'
            - 'Runbook: docs/runbooks/AlertDeliveryUntested.md'
      Metrics: !If
        - FullMonitoring
        - - Id: m1
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: Baton
                MetricName: AlertTestAgeDays
                Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
              Period: 60
              Stat: Maximum
          - Id: m2
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: Baton
                MetricName: AlertTestUnansweredHours
                Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
              Period: 60
              Stat: Maximum
          - Id: 'e1'
            Expression: !Sub (m1 >= ${AlertTestOverdueDays}) || (m2 >= ${AlertTestAnswerHours})
            Label: untested
            ReturnData: true
        - - Id: m1
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: Baton
                MetricName: AlertTestDue
                Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
              Period: 60
              Stat: Maximum
          - { Id: 'e1', Expression: m1 >= 1, Label: untested, ReturnData: true }
      EvaluationPeriods: 5
      DatapointsToAlarm: 5
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: !If [ FullMonitoring, ignore, notBreaching ]
      AlarmActions: [ !Ref Topic ]

  DeadLetterQueue:
    Type: AWS::SQS::Queue
    Properties:
      KmsMasterKeyId: !GetAtt TableKey.Arn
      MessageRetentionPeriod: 1209600
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]

  DeadLetterQueuePolicy:
    Type: AWS::SQS::QueuePolicy
    Properties:
      Queues: [ !Ref DeadLetterQueue ]
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: OnlyEncrypted
            Effect: Deny
            Principal: '*'
            Action: sqs:*
            Resource: !GetAtt DeadLetterQueue.Arn
            Condition: { Bool: { aws:SecureTransport: 'false' } }
          - !If
            - Home
            - Sid: AlarmRule
              Effect: Allow
              Principal: { Service: events.amazonaws.com }
              Action: sqs:SendMessage
              Resource: !GetAtt DeadLetterQueue.Arn
              Condition: { ArnEquals: { aws:SourceArn: !GetAtt AlarmRule.Arn } }
            - !Ref AWS::NoValue
          - !If
            - HasSlack
            - Sid: EndRule
              Effect: Allow
              Principal: { Service: events.amazonaws.com }
              Action: sqs:SendMessage
              Resource: !GetAtt DeadLetterQueue.Arn
              Condition: { ArnEquals: { aws:SourceArn: !GetAtt EndRule.Arn } }
            - !Ref AWS::NoValue

  DeadLetters:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmName: !Sub ${AWS::StackName}-DeadLetters
      AlarmDescription: !Join
        - ' '
        - - 'baton status - An event for watch, survey, start-on-alarm, announce, relay or alert-test was not processed and is in the dead-letter queue. Risk of two signers: no. At worst, a failover did not start or an alert did not arrive.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}DeadLetters.md', 'Runbook: docs/runbooks/DeadLetters.md' ]
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [ { Name: QueueName, Value: !GetAtt DeadLetterQueue.QueueName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      DatapointsToAlarm: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  # ===== Slack =====
  # The functions that post to Slack and take the answers from its buttons (with SlackEnabled).
  SlackFunction:
    Type: AWS::Serverless::Function
    Condition: HasSlack
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/slack.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-slack
      Description: Counts the answer of a person who pressed a button in Slack or sent its dialog; Slack's signature identifies it.
      Handler: slack.handler
      Role: !GetAtt SlackRole.Arn
      VpcConfig: !If
        - HasVantageNetwork
        - { SubnetIds: !Ref VantageSubnetIds, SecurityGroupIds: !Ref VantageSecurityGroupIds }
        - !Ref AWS::NoValue
      Timeout: 15
      MemorySize: 512
      Events:
        Post:
          Type: HttpApi
          Properties: { ApiId: !Ref ApprovalsApi, Method: POST, Path: /slack, Auth: { Authorizer: NONE } }
      LoggingConfig: { LogGroup: !Ref SlackLogs }

  SlackLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasSlack
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-slack
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  SlackErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: HasSlack
    Properties:
      LogGroupName: !Ref SlackLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-SlackErrors', MetricValue: '1' } ]

  SlackRole:
    Type: AWS::IAM::Role
    Condition: HasSlack
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, approvals#*, config#*, looks#*, node#*, slack#*, batch#*#end ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: CountAnswer
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#*, looks#* ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - { Sid: WakeExecution, Effect: Allow, Action: states:SendTaskSuccess, Resource: '*' }
              - Sid: TakeTurn
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ topic#* ] }
                  ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, firstMs, nextMs ] }
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              - { Sid: TellPeople, Effect: Allow, Action: sns:Publish, Resource: !Ref Topic }
              - Sid: ReadSlack
                Effect: Allow
                Action: ssm:GetParameter
                Resource:
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack.moving
              - Sid: ReadVantageSecrets
                Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt SlackLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }
        - !If
          - HasVantageNetwork
          - PolicyName: network
            PolicyDocument:
              Version: '2012-10-17'
              Statement:
                - Sid: Attach
                  Effect: Allow
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                - Sid: NotByItsCode
                  Effect: Deny
                  Action:
                    - ec2:AssignPrivateIpAddresses
                    - ec2:CreateNetworkInterface
                    - ec2:DeleteNetworkInterface
                    - ec2:DescribeNetworkInterfaces
                    - ec2:DescribeSubnets
                    - ec2:UnassignPrivateIpAddresses
                  Resource: '*'
                  Condition:
                    ArnEquals:
                      lambda:SourceFunctionArn: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-slack
          - !Ref AWS::NoValue

  WarmSlack:
    Type: AWS::Scheduler::Schedule
    Condition: HasSlack
    Properties:
      Description: Keeps Slack warm.
      ScheduleExpression: rate(5 minutes)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt SlackFunction.Arn
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{"warm":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 }

  AnnounceFunction:
    Type: AWS::Serverless::Function
    Condition: HasSlack
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/announce.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-announce
      Description: Tells in Slack what happens, and keeps the messages there true.
      Handler: announce.handler
      Role: !GetAtt AnnounceRole.Arn
      Timeout: 45
      MemorySize: 256
      EventInvokeConfig:
        MaximumEventAgeInSeconds: 300
        MaximumRetryAttempts: 2
        DestinationConfig: { OnFailure: { Type: SQS, Destination: !GetAtt DeadLetterQueue.Arn } }
      LoggingConfig: { LogGroup: !Ref AnnounceLogs }

  AnnounceLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasSlack
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-announce
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  AnnounceErrorFilter:
    Type: AWS::Logs::MetricFilter
    Condition: HasSlack
    Properties:
      LogGroupName: !Ref AnnounceLogs
      FilterPattern: '?"Invoke Error" ?"Init Error" ?"Uncaught Exception" ?"Unhandled Promise Rejection" ?"Runtime exited" ?"Task timed out" ?"Status: error" ?"Status: timeout"'
      MetricTransformations: [ { MetricNamespace: Baton, MetricName: !Sub '${AWS::StackName}-SlackErrors', MetricValue: '1' } ]

  AnnounceRole:
    Type: AWS::IAM::Role
    Condition: HasSlack
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approvals#*, slack#*, config#*, lease#*, watch#*, outbox#slack ] }
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - accepts
                      - batch
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: KeepSaid
                Effect: Allow
                Action: dynamodb:PutItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ slack#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: Queue
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt LeaseTable.Arn
                Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ outbox#slack ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
              - Sid: SeeRunning
                Effect: Allow
                Action: states:ListExecutions
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
              - Sid: SeeEnd
                Effect: Allow
                Action: [ states:DescribeExecution, states:GetExecutionHistory ]
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: ReadSlack
                Effect: Allow
                Action: ssm:GetParameter
                Resource:
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack.moving
              - Sid: KeepFailedEvents
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt AnnounceLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  AnnounceSubscription:
    Type: AWS::SNS::Subscription
    Condition: HasSlack
    Properties: { TopicArn: !Ref Topic, Protocol: lambda, Endpoint: !GetAtt AnnounceFunction.Arn }

  AnnounceTopicPermission:
    Type: AWS::Lambda::Permission
    Condition: HasSlack
    Properties:
      Action: lambda:InvokeFunction
      FunctionName: !GetAtt AnnounceFunction.Arn
      Principal: sns.amazonaws.com
      SourceArn: !Ref Topic

  EndRule:
    Type: AWS::Events::Rule
    Condition: HasSlack
    Properties:
      Description: How a failover ended is shown in Slack.
      EventPattern:
        source: [ aws.states ]
        detail-type: [ Step Functions Execution Status Change ]
        detail:
          stateMachineArn:
            - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
          status: [ SUCCEEDED, FAILED, TIMED_OUT, ABORTED ]
      Targets:
        - Id: announce
          Arn: !GetAtt AnnounceFunction.Arn
          RetryPolicy: { MaximumEventAgeInSeconds: 300, MaximumRetryAttempts: 4 }
          DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  EndRulePermission:
    Type: AWS::Lambda::Permission
    Condition: HasSlack
    Properties:
      Action: lambda:InvokeFunction
      FunctionName: !GetAtt AnnounceFunction.Arn
      Principal: events.amazonaws.com
      SourceArn: !GetAtt EndRule.Arn

  AnnounceSchedule:
    Type: AWS::Scheduler::Schedule
    Condition: HasSlack
    Properties:
      Description: Shows each minute how much time is left.
      ScheduleExpression: rate(1 minute)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !GetAtt AnnounceFunction.Arn
        RoleArn: !GetAtt ScheduleRole.Arn
        Input: '{"refresh":true}'
        RetryPolicy: { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 1 }
        DeadLetterConfig: { Arn: !GetAtt DeadLetterQueue.Arn }

  SlackFailing:
    Type: AWS::CloudWatch::Alarm
    Condition: HasSlack
    Properties:
      AlarmName: !Sub ${AWS::StackName}-SlackFailing
      AlarmDescription: !Join
        - ' '
        - - 'baton status - The Slack functions failed or were throttled in 3 of 5 minutes, or Slack refuses their token or messages. Buttons may not work, and messages may be missing. Answer with baton approve instead. Risk of two signers: no.'
          - !If [ HasRunbooks, !Sub 'Runbook: ${RunbooksUrl}SlackFailing.md', 'Runbook: docs/runbooks/SlackFailing.md' ]
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric: { Namespace: Baton, MetricName: !Sub '${AWS::StackName}-SlackErrors', Dimensions: [] }
            Period: 60
            Stat: Sum
        - Id: m2
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: Baton
              MetricName: SlackRefused
              Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
            Period: 60
            Stat: Sum
        - Id: m3
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: AWS/Lambda
              MetricName: Throttles
              Dimensions: [ { Name: FunctionName, Value: !Ref SlackFunction } ]
            Period: 60
            Stat: Sum
        - Id: m4
          ReturnData: false
          MetricStat:
            Metric:
              Namespace: AWS/Lambda
              MetricName: Throttles
              Dimensions: [ { Name: FunctionName, Value: !Ref AnnounceFunction } ]
            Period: 60
            Stat: Sum
        - { Id: 'e1', Expression: SUM(METRICS()), Label: troubles, ReturnData: true }
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]

  # ===== Secrets =====
  # The KMS key for the SSM parameters that hold the secrets of Slack, the relay, the power switches and the vantages.
  SecretsKey:
    Type: AWS::KMS::Key
    Condition: Home
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub Baton ${AWS::StackName}, secrets of Slack, relay and power
      EnableKeyRotation: true
      PendingWindowInDays: 30
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KeyPolicy:
        Version: '2012-10-17'
        Statement:
          - Sid: Administer
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action:
              - kms:CancelKeyDeletion
              - kms:CreateAlias
              - kms:DeleteAlias
              - kms:DescribeKey
              - kms:DisableKey
              - kms:DisableKeyRotation
              - kms:EnableKey
              - kms:EnableKeyRotation
              - kms:GetKeyPolicy
              - kms:GetKeyRotationStatus
              - kms:ListGrants
              - kms:ListKeyPolicies
              - kms:ListKeyRotations
              - kms:ListResourceTags
              - kms:PutKeyPolicy
              - kms:RetireGrant
              - kms:RevokeGrant
              - kms:ScheduleKeyDeletion
              - kms:TagResource
              - kms:UntagResource
              - kms:UpdateAlias
              - kms:UpdateKeyDescription
            Resource: '*'
          - Sid: Store
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: [ kms:Encrypt, kms:GenerateDataKey ]
            Resource: '*'
            Condition: { StringEquals: { kms:ViaService: !Sub 'ssm.${AWS::Region}.${AWS::URLSuffix}' } }
          - Sid: FunctionsRead
            Effect: Allow
            Principal: { AWS: '*' }
            Action: kms:Decrypt
            Resource: '*'
            Condition:
              StringEquals:
                kms:CallerAccount: !Ref AWS::AccountId
                kms:ViaService: !Sub ssm.${AWS::Region}.${AWS::URLSuffix}
              ArnEquals:
                aws:PrincipalArn:
                  - !GetAtt FenceRole.Arn
                  - !GetAtt FenceTestRole.Arn
                  - !GetAtt RejoinRole.Arn
                  - !GetAtt RequestApprovalRole.Arn
                  - !If [ HasSlack, !GetAtt SlackRole.Arn, !Ref AWS::NoValue ]
                  - !If [ HasSlack, !GetAtt AnnounceRole.Arn, !Ref AWS::NoValue ]
                  - !If [ HasRelay, !GetAtt RelayRole.Arn, !Ref AWS::NoValue ]
          - Sid: FunctionsReadVantages
            Effect: Allow
            Principal: { AWS: '*' }
            Action: kms:Decrypt
            Resource: '*'
            Condition:
              StringEquals:
                kms:CallerAccount: !Ref AWS::AccountId
                kms:ViaService: !Sub ssm.${AWS::Region}.${AWS::URLSuffix}
              StringLike:
                kms:EncryptionContext:PARAMETER_ARN: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
              ArnEquals:
                aws:PrincipalArn:
                  - !GetAtt WatchRole.Arn
                  - !GetAtt AssessRole.Arn
                  - !GetAtt TakeTermRole.Arn
                  - !GetAtt ReleaseKeyRole.Arn
                  - !GetAtt ReinstateRole.Arn
                  - !GetAtt VerifyRole.Arn
                  - !GetAtt AnswerRole.Arn
                  - !GetAtt SelfTestRole.Arn
          - Sid: OperatorsReadVantages
            Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: kms:Decrypt
            Resource: '*'
            Condition:
              StringEquals: { kms:ViaService: !Sub 'ssm.${AWS::Region}.${AWS::URLSuffix}' }
              StringLike:
                kms:EncryptionContext:PARAMETER_ARN: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*

  SecretsKeyAlias:
    Type: AWS::KMS::Alias
    Condition: Home
    Properties: { AliasName: !Sub 'alias/${AWS::StackName}-secrets', TargetKeyId: !Ref SecretsKey }

  # ===== Scheduler =====
  # The roles with which EventBridge Scheduler invokes functions, and the schedules that keep rarely used functions in a VPC active.
  ScheduleRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { aws:SourceAccount: !Ref AWS::AccountId }
              ArnLike:
                aws:SourceArn: !Sub arn:${AWS::Partition}:scheduler:${AWS::Region}:${AWS::AccountId}:schedule-group/default
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: StartWhatIsDue
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource:
                  - !GetAtt WatchFunction.Arn
                  - !Sub ${WatchFunction.Arn}:stable
                  - !If [ Home, !GetAtt SurveyFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasAlertTest, !GetAtt AlertTestFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ Home, !GetAtt RejoinFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ Home, !GetAtt FenceTestFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ Home, !GetAtt PruneFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasSlack, !GetAtt AnnounceFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasRelay, !GetAtt RelayFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasDrills, !GetAtt DrillFunction.Arn, !Ref AWS::NoValue ]
              - Sid: KeepWhatFailed
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetterQueue.Arn

  WarmRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { aws:SourceAccount: !Ref AWS::AccountId }
              ArnLike:
                aws:SourceArn: !Sub arn:${AWS::Partition}:scheduler:${AWS::Region}:${AWS::AccountId}:schedule-group/default
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Warm
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource:
                  - !If [ HasCanaries, !Sub '${AssessFunction.Arn}:stable', !GetAtt AssessFunction.Arn ]
                  - !If
                    - HasCanaries
                    - !Sub ${RequestApprovalFunction.Arn}:stable
                    - !GetAtt RequestApprovalFunction.Arn
                  - !If [ HasCanaries, !Sub '${TakeTermFunction.Arn}:stable', !GetAtt TakeTermFunction.Arn ]
                  - !If [ HasCanaries, !Sub '${FenceFunction.Arn}:stable', !GetAtt FenceFunction.Arn ]
                  - !If [ HasCanaries, !Sub '${ReleaseKeyFunction.Arn}:stable', !GetAtt ReleaseKeyFunction.Arn ]
                  - !If [ HasCanaries, !Sub '${VerifyFunction.Arn}:stable', !GetAtt VerifyFunction.Arn ]
                  - !If [ HasCanaries, !Sub '${SettleFunction.Arn}:stable', !GetAtt SettleFunction.Arn ]
                  - !If [ HasCanaries, !GetAtt ReleaseKeyFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasSlack, !GetAtt SlackFunction.Arn, !Ref AWS::NoValue ]
                  - !If [ HasVantageNetwork, !Sub '${AnswerFunction.Arn}:warm', !Ref AWS::NoValue ]
                  - !If [ HasVantageNetwork, !Sub '${ReinstateFunction.Arn}:warm', !Ref AWS::NoValue ]
                  - !If [ HasVantageNetwork, !Sub '${SelfTestFunction.Arn}:warm', !Ref AWS::NoValue ]

  AnswerWarmAlias:
    Type: AWS::Lambda::Alias
    Condition: HomeHasVantageNetwork
    Properties: { Name: warm, FunctionName: !Ref AnswerFunction, FunctionVersion: $LATEST }

  WarmAnswer:
    Type: AWS::Scheduler::Schedule
    Condition: HomeHasVantageNetwork
    Properties:
      Description: Keeps Answer attached to its network.
      ScheduleExpression: rate(1 day)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !Sub ${AnswerFunction.Arn}:warm
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 10 }

  ReinstateWarmAlias:
    Type: AWS::Lambda::Alias
    Condition: HomeHasVantageNetwork
    Properties: { Name: warm, FunctionName: !Ref ReinstateFunction, FunctionVersion: $LATEST }

  WarmReinstate:
    Type: AWS::Scheduler::Schedule
    Condition: HomeHasVantageNetwork
    Properties:
      Description: Keeps Reinstate attached to its network.
      ScheduleExpression: rate(1 day)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !Sub ${ReinstateFunction.Arn}:warm
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 10 }

  SelfTestWarmAlias:
    Type: AWS::Lambda::Alias
    Condition: HomeHasVantageNetwork
    Properties: { Name: warm, FunctionName: !Ref SelfTestFunction, FunctionVersion: $LATEST }

  WarmSelfTest:
    Type: AWS::Scheduler::Schedule
    Condition: HomeHasVantageNetwork
    Properties:
      Description: Keeps SelfTest attached to its network.
      ScheduleExpression: rate(1 day)
      FlexibleTimeWindow: { Mode: 'OFF' }
      Target:
        Arn: !Sub ${SelfTestFunction.Arn}:warm
        RoleArn: !GetAtt WarmRole.Arn
        Input: '{}'
        RetryPolicy: { MaximumEventAgeInSeconds: 3600, MaximumRetryAttempts: 10 }

  # ===== Nodes =====
  # The IAM policies for the nodes' roles, and the bucket from which nodes fetch their guard.
  NodePolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-node
      Description: A node of Baton reads its lease and writes its own report.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/slack*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/relay*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/power*
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/
          - Sid: NeverMeasure
            Effect: Deny
            Action: cloudwatch:PutMetricData
            Resource: '*'
            Condition: { StringEquals: { cloudwatch:namespace: Baton } }
          - Sid: OnlyGuardFields
            Effect: Deny
            Action: dynamodb:PutItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAnyValue:StringNotEquals:
                dynamodb:Attributes:
                  - pk
                  - validator
                  - node
                  - sequence
                  - writer
                  - after
                  - rival
                  - asks
                  - promised
                  - ceiling
                  - armedTerm
                  - armed
                  - leaseMs
                  - signing
                  - floor
                  - synced
                  - height
                  - build
                  - distress
                  - diskFreeBytes
                  - relinquished
                  - table
                  - term
                  - client
          - Sid: SeeTable
            Effect: Allow
            Action: dynamodb:DescribeTable
            Resource: !GetAtt LeaseTable.Arn
          - Sid: Read
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#${aws:PrincipalTag/baton-validator, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-2, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-3, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-4, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-5, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-6, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-7, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-8, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-9, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-10, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-11, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-12, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-13, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-14, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-15, '!'}
                  - lease#${aws:PrincipalTag/baton-validator-16, '!'}
                  - node#*#${aws:PrincipalTag/baton-node}
              ForAllValues:StringNotLike: { dynamodb:LeadingKeys: '*#!*' }
              'Null': { dynamodb:LeadingKeys: 'false', aws:PrincipalTag/baton-node: 'false' }
          - Sid: Report
            Effect: Allow
            Action: dynamodb:PutItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - node#${aws:PrincipalTag/baton-validator, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-2, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-2, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-3, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-3, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-4, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-4, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-5, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-5, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-6, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-6, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-7, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-7, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-8, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-8, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-9, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-9, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-10, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-10, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-11, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-11, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-12, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-12, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-13, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-13, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-14, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-14, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-15, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-15, '!'}#${aws:PrincipalTag/baton-node}#*
                  - node#${aws:PrincipalTag/baton-validator-16, '!'}#${aws:PrincipalTag/baton-node}
                  - node#${aws:PrincipalTag/baton-validator-16, '!'}#${aws:PrincipalTag/baton-node}#*
                  - bell
              ForAllValues:StringNotLike: { dynamodb:LeadingKeys: '*#!*' }
              'Null': { dynamodb:LeadingKeys: 'false', aws:PrincipalTag/baton-node: 'false', dynamodb:Attributes: 'false' }

  GateNodePolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-gate-node
      Description: A node of Baton whose signer asks the arbiter before each signature.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: OnlyClaimFields
            Effect: Deny
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAnyValue:StringNotEquals: { dynamodb:Attributes: [ pk, phase, watermark, claimed, attempt, version ] }
          - Sid: NeedFields
            Effect: Deny
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition: { 'Null': { dynamodb:Attributes: 'true' } }
          - Sid: Member
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - member#${aws:PrincipalTag/baton-validator, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-2, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-2, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-3, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-3, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-4, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-4, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-5, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-5, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-6, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-6, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-7, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-7, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-8, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-8, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-9, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-9, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-10, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-10, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-11, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-11, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-12, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-12, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-13, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-13, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-14, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-14, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-15, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-15, '!'}#${aws:PrincipalTag/baton-node}#table
                  - member#${aws:PrincipalTag/baton-validator-16, '!'}#${aws:PrincipalTag/baton-node}
                  - member#${aws:PrincipalTag/baton-validator-16, '!'}#${aws:PrincipalTag/baton-node}#table
              ForAllValues:StringNotLike: { dynamodb:LeadingKeys: '*#!*' }
              'Null': { dynamodb:LeadingKeys: 'false', aws:PrincipalTag/baton-node: 'false' }
          - Sid: Claim
            Effect: Allow
            Action: [ dynamodb:GetItem, dynamodb:UpdateItem ]
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - arbiter#${aws:PrincipalTag/baton-validator, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-2, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-2, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-3, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-3, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-4, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-4, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-5, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-5, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-6, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-6, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-7, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-7, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-8, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-8, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-9, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-9, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-10, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-10, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-11, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-11, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-12, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-12, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-13, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-13, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-14, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-14, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-15, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-15, '!'}#*
                  - arbiter#${aws:PrincipalTag/baton-validator-16, '!'}
                  - arbiter#${aws:PrincipalTag/baton-validator-16, '!'}#*
              ForAllValues:StringNotLike: { dynamodb:LeadingKeys: '*#!*' }
              'Null': { dynamodb:LeadingKeys: 'false', aws:PrincipalTag/baton-node: 'false' }

  SigningNodePolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: HasSigningKeys
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-signing-node
      Description: A node of Baton whose signer signs with a key in KMS.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: SeeSigningKeys
            Effect: Allow
            Action: kms:GetPublicKey
            Resource: !If [ ManySigningKeys, !Sub 'arn:${AWS::Partition}:kms:*:*:key/*', !Ref SigningKeyArns ]
          - Sid: Sign
            Effect: Allow
            Action: kms:Sign
            Resource: !If [ ManySigningKeys, !Sub 'arn:${AWS::Partition}:kms:*:*:key/*', !Ref SigningKeyArns ]
            Condition:
              StringEquals:
                aws:ResourceTag/baton-validator:
                  - ${aws:PrincipalTag/baton-validator, '!'}
                  - ${aws:PrincipalTag/baton-validator-2, '!'}
                  - ${aws:PrincipalTag/baton-validator-3, '!'}
                  - ${aws:PrincipalTag/baton-validator-4, '!'}
                  - ${aws:PrincipalTag/baton-validator-5, '!'}
                  - ${aws:PrincipalTag/baton-validator-6, '!'}
                  - ${aws:PrincipalTag/baton-validator-7, '!'}
                  - ${aws:PrincipalTag/baton-validator-8, '!'}
                  - ${aws:PrincipalTag/baton-validator-9, '!'}
                  - ${aws:PrincipalTag/baton-validator-10, '!'}
                  - ${aws:PrincipalTag/baton-validator-11, '!'}
                  - ${aws:PrincipalTag/baton-validator-12, '!'}
                  - ${aws:PrincipalTag/baton-validator-13, '!'}
                  - ${aws:PrincipalTag/baton-validator-14, '!'}
                  - ${aws:PrincipalTag/baton-validator-15, '!'}
                  - ${aws:PrincipalTag/baton-validator-16, '!'}
                kms:SigningAlgorithm: ED25519_SHA_512
                kms:MessageType: RAW
              StringNotEquals: { aws:ResourceTag/baton-validator: '!' }
              'Null': { aws:PrincipalTag/baton-node: 'false' }

  InstallBucket:
    Type: AWS::S3::Bucket
    Condition: Home
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration: { BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true }
      LifecycleConfiguration: { Rules: [ { Status: Enabled, ExpirationInDays: 7 } ] }

  # ===== Requesters and approvers =====
  # The IAM policies and roles of the people who request and approve moves, and the policy for `baton doctor`.
  RequesterPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-requester
      Description: Starts failovers of Baton; never approves.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: Request
            Effect: Allow
            Action: execute-api:Invoke
            Resource: !Sub arn:${AWS::Partition}:execute-api:${AWS::Region}:${AWS::AccountId}:${ApprovalsApi}/$default/POST/requests
          - Sid: FollowExecutions
            Effect: Allow
            Action: [ states:DescribeExecution, states:GetExecutionHistory ]
            Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
          - Sid: ListExecutions
            Effect: Allow
            Action: states:ListExecutions
            Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
          - Sid: ReadItems
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#*
                  - arbiter#*
                  - member#*
                  - node#*
                  - config#*
                  - fleet
                  - pause#*
                  - breaker#*
                  - quarantine#*
                  - planned#*
                  - batch#*
                  - approvals#*
                  - history#*
                  - watch#*
                  - watcher#*
                  - survey#*
                  - alert-test
                  - fence-test#*
                  - table
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: SeeTable
            Effect: Allow
            Action: dynamodb:DescribeTable
            Resource: !GetAtt LeaseTable.Arn
          - Sid: ReadFleet
            Effect: Allow
            Action: dynamodb:BatchGetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#*
                  - node#*
                  - config#*
                  - pause#*
                  - breaker#*
                  - quarantine#*
                  - planned#*
                  - batch#*
                  - approvals#*
                  - history#*
                  - watch#*
                  - watcher#*
                  - survey#*
                  - fence-test#*
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: ReadApprovals
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
              ForAllValues:StringEquals:
                dynamodb:Attributes:
                  - pk
                  - id
                  - purpose
                  - validator
                  - execution
                  - planHash
                  - term
                  - node
                  - requester
                  - approvers
                  - quorum
                  - state
                  - decisions
                  - createdAtMs
                  - expiresAtMs
                  - sentence
                  - batch
                  - version
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
          - Sid: PauseAndResume
            Effect: Allow
            Action: [ dynamodb:PutItem, dynamodb:DeleteItem ]
            Resource: !GetAtt LeaseTable.Arn
            Condition: { ForAllValues:StringLike: { dynamodb:LeadingKeys: [ pause#* ] }, 'Null': { dynamodb:LeadingKeys: 'false' } }
          - Sid: Operate
            Effect: Allow
            Action: dynamodb:PutItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys: [ quarantine#*, breaker#suspicions, breaker#clearance, breaker#lifted#*, planned#* ]
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: AcknowledgeAlertTest
            Effect: Allow
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test ] }
              ForAllValues:StringEquals:
                dynamodb:Attributes: !If
                  - HasLegacyRights
                  - [ pk, code, acknowledged, unansweredSinceMs, id, sentAtMs, by, relays ]
                  - [ pk, code, acknowledged, unansweredSinceMs ]
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
          - !If
            - HasLegacyRights
            - Sid: Legacy
              Effect: Allow
              Action: [ states:StartExecution, sns:Publish ]
              Resource:
                - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
                - !Ref Topic
            - !Ref AWS::NoValue
          - Sid: TestFences
            Effect: Allow
            Action: lambda:InvokeFunction
            Resource: !GetAtt FenceTestFunction.Arn
          - !If
            - TwoPeople
            - Sid: NeverApprove
              Effect: Deny
              Action: execute-api:Invoke
              Resource: !Sub arn:${AWS::Partition}:execute-api:${AWS::Region}:${AWS::AccountId}:${ApprovalsApi}/*/answers*
            - !Ref AWS::NoValue
          - Sid: NeverStart
            Effect: Deny
            Action: !If [ HasLegacyRights, [ states:RedriveExecution ], [ states:StartExecution, states:RedriveExecution ] ]
            Resource: '*'
          - Sid: NeverWake
            Effect: Deny
            Action: [ states:SendTaskSuccess, states:SendTaskFailure, states:SendTaskHeartbeat ]
            Resource: '*'
          - { Sid: NeverDecrypt, Effect: Deny, Action: kms:Decrypt, Resource: !GetAtt CustodyKey.Arn }
          - Sid: NeverPastEndpoint
            Effect: Deny
            Action: [ lambda:InvokeFunction, lambda:InvokeAsync ]
            Resource: [ !Sub '${AnswerFunction.Arn}*', !Sub '${TakeRequestFunction.Arn}*' ]
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack*
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/relay*
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/power/*
          - { Sid: NeverReadByPath, Effect: Deny, Action: ssm:GetParametersByPath, Resource: '*' }

  RequesterRole:
    Type: AWS::IAM::Role
    Condition: HumanRoles
    Properties:
      RoleName: !Sub ${AWS::StackName}-requester
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: sts:AssumeRole
            Condition: { Bool: { aws:MultiFactorAuthPresent: 'true' }, StringEquals: { sts:RoleSessionName: '${aws:username}' } }
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      ManagedPolicyArns: [ !Ref RequesterPolicy, !Ref DoctorPolicy ]

  ApproverPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-approver
      Description: Approves, denies and attests failovers of Baton; never starts one.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: Answer
            Effect: Allow
            Action: execute-api:Invoke
            Resource: !Sub arn:${AWS::Partition}:execute-api:${AWS::Region}:${AWS::AccountId}:${ApprovalsApi}/$default/POST/answers
          - Sid: FollowExecutions
            Effect: Allow
            Action: [ states:DescribeExecution, states:GetExecutionHistory ]
            Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
          - Sid: ListExecutions
            Effect: Allow
            Action: states:ListExecutions
            Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
          - Sid: ReadItems
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#*
                  - node#*
                  - config#*
                  - fleet
                  - pause#*
                  - breaker#*
                  - quarantine#*
                  - planned#*
                  - batch#*
                  - approvals#*
                  - history#*
                  - watch#*
                  - watcher#*
                  - survey#*
                  - alert-test
                  - fence-test#*
                  - table
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: SeeTable
            Effect: Allow
            Action: dynamodb:DescribeTable
            Resource: !GetAtt LeaseTable.Arn
          - Sid: ReadFleet
            Effect: Allow
            Action: dynamodb:BatchGetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#*
                  - node#*
                  - config#*
                  - pause#*
                  - breaker#*
                  - quarantine#*
                  - planned#*
                  - batch#*
                  - approvals#*
                  - history#*
                  - watch#*
                  - watcher#*
                  - survey#*
                  - fence-test#*
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: ReadApprovals
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
              ForAllValues:StringEquals:
                dynamodb:Attributes:
                  - pk
                  - id
                  - purpose
                  - validator
                  - execution
                  - planHash
                  - term
                  - node
                  - requester
                  - approvers
                  - quorum
                  - state
                  - decisions
                  - createdAtMs
                  - expiresAtMs
                  - sentence
                  - batch
                  - version
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
          - Sid: AcknowledgeAlertTest
            Effect: Allow
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ alert-test ] }
              ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, code, acknowledged, unansweredSinceMs ] }
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
          - Sid: NeverStart
            Effect: Deny
            Action: [ states:StartExecution, states:RedriveExecution ]
            Resource: '*'
          - !If
            - TwoPeople
            - Sid: NeverRequest
              Effect: Deny
              Action: execute-api:Invoke
              Resource: !Sub arn:${AWS::Partition}:execute-api:${AWS::Region}:${AWS::AccountId}:${ApprovalsApi}/*/requests*
            - !Ref AWS::NoValue
          - Sid: NeverWake
            Effect: Deny
            Action: [ states:SendTaskSuccess, states:SendTaskFailure, states:SendTaskHeartbeat ]
            Resource: '*'
          - { Sid: NeverDecrypt, Effect: Deny, Action: kms:Decrypt, Resource: !GetAtt CustodyKey.Arn }
          - Sid: NeverPastEndpoint
            Effect: Deny
            Action: [ lambda:InvokeFunction, lambda:InvokeAsync ]
            Resource: [ !Sub '${AnswerFunction.Arn}*', !Sub '${TakeRequestFunction.Arn}*' ]
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/slack*
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/relay*
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/power/*
          - { Sid: NeverReadByPath, Effect: Deny, Action: ssm:GetParametersByPath, Resource: '*' }

  ApproverRole:
    Type: AWS::IAM::Role
    Condition: HumanRoles
    Properties:
      RoleName: !Sub ${AWS::StackName}-approver
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: sts:AssumeRole
            Condition: { Bool: { aws:MultiFactorAuthPresent: 'true' }, StringEquals: { sts:RoleSessionName: '${aws:username}' } }
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      ManagedPolicyArns: [ !Ref ApproverPolicy, !Ref DoctorPolicy ]

  DoctorPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-doctor
      Description: Looks whether a failover of Baton could go well; changes nothing.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: SeeMachinesAndAlarms
            Effect: Allow
            Action: [ ssm:DescribeInstanceInformation, ec2:DescribeInstances, cloudwatch:DescribeAlarms ]
            Resource: '*'
          - Sid: FindStack
            Effect: Allow
            Action: [ cloudformation:DescribeStacks, cloudformation:DescribeStackEvents ]
            Resource: !Sub arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/${AWS::StackName}/*
          - { Sid: SeeSchedules, Effect: Allow, Action: scheduler:ListSchedules, Resource: '*' }
          - Sid: ReadDocuments
            Effect: Allow
            Action: ssm:GetDocument
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${FenceDocument}
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${RejoinDocument}
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${InspectDocument}
          - Sid: SeeKey
            Effect: Allow
            Action: kms:DescribeKey
            Resource: [ !GetAtt CustodyKey.Arn, !GetAtt SecretsKey.Arn ]
          - { Sid: SeeParameters, Effect: Allow, Action: ssm:DescribeParameters, Resource: '*' }
          - Sid: ReadVantageSecrets
            Effect: Allow
            Action: ssm:GetParameter
            Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${AWS::StackName}/vantage/*
          - Sid: OpenVantageSecrets
            Effect: Allow
            Action: kms:Decrypt
            Resource: !GetAtt SecretsKey.Arn
          - !If
            - HasSigningKeys
            - Sid: SeeSigningKeys
              Effect: Allow
              Action: [ kms:GetPublicKey, kms:GetKeyPolicy ]
              Resource: !If [ ManySigningKeys, !Sub 'arn:${AWS::Partition}:kms:*:*:key/*', !Ref SigningKeyArns ]
            - !Ref AWS::NoValue
          - Sid: Reach
            Effect: Allow
            Action: sts:AssumeRole
            Resource: !Sub arn:${AWS::Partition}:iam::*:role/${AWS::StackName}-reach-*-doctor
          - { Sid: SeeSubscribers, Effect: Allow, Action: sns:ListSubscriptionsByTopic, Resource: !Ref Topic }
          - Sid: SeeConcurrency
            Effect: Allow
            Action: [ lambda:GetAccountSettings, cloudwatch:GetMetricStatistics ]
            Resource: '*'
          - Sid: SelfTest
            Effect: Allow
            Action: lambda:InvokeFunction
            Resource: !GetAtt SelfTestFunction.Arn

  # ===== Custodian =====
  # The IAM policies and role of the person who seals validators' keys and applies their configuration.
  CustodianPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-custodian
      Description: Seals keys and enrols validators of Baton; never starts and never approves.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: Vault
            Effect: Allow
            Action: [ kms:GenerateDataKey, kms:ReEncryptFrom ]
            Resource: !GetAtt CustodyKey.Arn
            Condition:
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
              'Null': { kms:EncryptionContext:validator: 'false' }
          - Sid: Seal
            Effect: Allow
            Action: kms:ReEncryptTo
            Resource: !GetAtt CustodyKey.Arn
            Condition:
              StringEquals: { kms:EncryptionContext:term: '1' }
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null':
                kms:EncryptionContext:validator: 'false'
                kms:EncryptionContext:node: 'false'
                kms:EncryptionContext:term: 'false'
              Bool: { kms:ReEncryptOnSameKey: 'true' }
          - Sid: Grant
            Effect: Allow
            Action: kms:CreateGrant
            Resource: !GetAtt CustodyKey.Arn
            Condition:
              StringEquals: { kms:GrantConstraintType: EncryptionContextEquals, kms:EncryptionContext:term: '1' }
              StringLike:
                kms:GranteePrincipal:
                  - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${NodeRolePrefix}*
                  - !Sub arn:${AWS::Partition}:sts::${AWS::AccountId}:assumed-role/${NodeRolePrefix}*/*
              ForAllValues:StringEquals: { kms:GrantOperations: [ Decrypt ], kms:EncryptionContextKeys: [ validator, node, term ] }
              'Null':
                kms:GrantOperations: 'false'
                kms:EncryptionContext:validator: 'false'
                kms:EncryptionContext:node: 'false'
                kms:EncryptionContext:term: 'false'
          - Sid: Read
            Effect: Allow
            Action: [ dynamodb:GetItem, dynamodb:BatchGetItem ]
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - lease#*
                  - arbiter#*
                  - member#*
                  - node#*
                  - config#*
                  - fleet
                  - pause#*
                  - breaker#*
                  - quarantine#*
                  - planned#*
                  - batch#*
                  - approvals#*
                  - history#*
                  - watch#*
                  - watcher#*
                  - survey#*
                  - alert-test
                  - fence-test#*
                  - table
                  - vault#*
                  - signed#*
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: ReadApprovals
            Effect: Allow
            Action: dynamodb:GetItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
              ForAllValues:StringEquals:
                dynamodb:Attributes:
                  - pk
                  - id
                  - purpose
                  - validator
                  - execution
                  - planHash
                  - term
                  - node
                  - requester
                  - approvers
                  - quorum
                  - state
                  - decisions
                  - createdAtMs
                  - expiresAtMs
                  - sentence
                  - batch
                  - version
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
              StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
          - Sid: ListIds
            Effect: Allow
            Action: dynamodb:Scan
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringEquals: { dynamodb:Attributes: [ pk ] }
              StringEquals: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              'Null': { dynamodb:Attributes: 'false' }
          - Sid: Store
            Effect: Allow
            Action: dynamodb:PutItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ vault#*, config#*, signed#*, fleet, member#*, node##*, table ] }
              'Null': { dynamodb:LeadingKeys: 'false' }
          - Sid: Enrol
            Effect: Allow
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ lease#* ] }
              ForAllValues:StringEquals:
                dynamodb:Attributes:
                  - pk
                  - validator
                  - term
                  - holder
                  - phase
                  - claim
                  - candidate
                  - releasedTerm
                  - evidence
                  - sealed
                  - watermark
                  - version
                  - attempt
                  - call
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
          - Sid: Arbiter
            Effect: Allow
            Action: dynamodb:UpdateItem
            Resource: !GetAtt LeaseTable.Arn
            Condition:
              ForAllValues:StringLike: { dynamodb:LeadingKeys: [ arbiter#* ] }
              ForAllValues:StringEquals: { dynamodb:Attributes: [ pk, validator, lane, phase, watermark, claimed, attempt, version ] }
              'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
          - Sid: Describe
            Effect: Allow
            Action:
              - dynamodb:DescribeTable
              - states:DescribeExecution
              - !If [ HasSigningKeys, kms:GetPublicKey, !Ref AWS::NoValue ]
            Resource:
              - !GetAtt LeaseTable.Arn
              - !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - !If [ HasSigningKeys, !Sub 'arn:${AWS::Partition}:kms:*:*:key/*', !Ref AWS::NoValue ]
          - Sid: NeverAct
            Effect: Deny
            Action:
              - ssm:GetParametersByPath
              - states:RedriveExecution
              - states:SendTaskFailure
              - states:SendTaskHeartbeat
              - states:SendTaskSuccess
              - states:StartExecution
            Resource: '*'
          - Sid: NeverBypass
            Effect: Deny
            Action: [ execute-api:Invoke, kms:Decrypt, lambda:InvokeFunction, lambda:InvokeAsync ]
            Resource:
              - !If [ TwoPeople, !Sub 'arn:${AWS::Partition}:execute-api:*:*:${ApprovalsApi}/*', !Ref AWS::NoValue ]
              - !GetAtt CustodyKey.Arn
              - !Sub ${AnswerFunction.Arn}*
              - !Sub ${TakeRequestFunction.Arn}*
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/slack*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/relay*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/power/*

  CarryPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: CarriesTo
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-carry
      Description: The custodian of Baton carries sealed keys to one other stack.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: Carry
            Effect: Allow
            Action: kms:ReEncryptTo
            Resource: !Ref CarryToKeyArn
            Condition:
              ForAllValues:StringEquals: { kms:EncryptionContextKeys: [ validator ] }
              'Null': { kms:EncryptionContext:validator: 'false' }
          - Sid: NowhereElse
            Effect: Deny
            Action: kms:ReEncryptTo
            NotResource: [ !GetAtt CustodyKey.Arn, !Ref CarryToKeyArn ]

  CustodianRole:
    Type: AWS::IAM::Role
    Condition: HumanRoles
    Properties:
      RoleName: !Sub ${AWS::StackName}-custodian
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: sts:AssumeRole
            Condition: { Bool: { aws:MultiFactorAuthPresent: 'true' }, StringEquals: { sts:RoleSessionName: '${aws:username}' } }
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      ManagedPolicyArns:
        - !Ref CustodianPolicy
        - !Ref DoctorPolicy
        - !If [ CarriesTo, !Ref CarryPolicy, !Ref AWS::NoValue ]

  # ===== Groups of people =====
  # The IAM groups whose members may assume the human roles, and the one role for everything (with SingleOperator).
  RequesterGroup:
    Type: AWS::IAM::Group
    Condition: HumanRoles
    Properties:
      GroupName: !Sub ${AWS::StackName}-assume-requester
      Policies:
        - PolicyName: assume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Assume
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-requester

  ApproverGroup:
    Type: AWS::IAM::Group
    Condition: HumanRoles
    Properties:
      GroupName: !Sub ${AWS::StackName}-assume-approver
      Policies:
        - PolicyName: assume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Assume
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-approver

  CustodianGroup:
    Type: AWS::IAM::Group
    Condition: HumanRoles
    Properties:
      GroupName: !Sub ${AWS::StackName}-assume-custodian
      Policies:
        - PolicyName: assume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Assume
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian

  DeployerGroup:
    Type: AWS::IAM::Group
    Condition: HumanRoles
    Properties:
      GroupName: !Sub ${AWS::StackName}-assume-deployer
      Policies:
        - PolicyName: assume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Assume
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-deployer

  OperatorGroup:
    Type: AWS::IAM::Group
    Condition: HasOperatorRole
    Properties:
      GroupName: !Sub ${AWS::StackName}-assume-operator
      Policies:
        - PolicyName: assume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Assume
                Effect: Allow
                Action: sts:AssumeRole
                Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-operator

  OperatorRole:
    Type: AWS::IAM::Role
    Condition: HasOperatorRole
    Properties:
      RoleName: !Sub ${AWS::StackName}-operator
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
            Action: sts:AssumeRole
            Condition: { Bool: { aws:MultiFactorAuthPresent: 'true' }, StringEquals: { sts:RoleSessionName: '${aws:username}' } }
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      ManagedPolicyArns:
        - !Ref RequesterPolicy
        - !Ref ApproverPolicy
        - !Ref CustodianPolicy
        - !Ref DoctorPolicy
        - !If [ CarriesTo, !Ref CarryPolicy, !Ref AWS::NoValue ]

  # ===== Deployer =====
  # The IAM policies and role with which a person or a pipeline updates this stack.
  DeployerPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-deployer
      Description: Updates the stack of Baton; never touches items, keys, people or nodes.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: Stack
            Effect: Allow
            Action:
              - cloudformation:CreateChangeSet
              - cloudformation:DeleteChangeSet
              - cloudformation:DescribeChangeSet
              - cloudformation:DescribeEvents
              - cloudformation:DescribeStackEvents
              - cloudformation:DescribeStackResources
              - cloudformation:DescribeStacks
              - cloudformation:ExecuteChangeSet
              - cloudformation:GetTemplate
              - cloudformation:GetTemplateSummary
              - cloudformation:ListStackResources
            Resource:
              - !Sub arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/${AWS::StackName}/*
              - !Sub arn:${AWS::Partition}:cloudformation:${AWS::Region}:aws:transform/*
          - Sid: Functions
            Effect: Allow
            Action:
              - lambda:DeleteFunctionEventInvokeConfig
              - lambda:GetFunction
              - lambda:GetFunctionCodeSigningConfig
              - lambda:GetFunctionConfiguration
              - lambda:GetFunctionEventInvokeConfig
              - lambda:GetFunctionRecursionConfig
              - lambda:GetFunctionScalingConfig
              - lambda:GetPolicy
              - lambda:GetRuntimeManagementConfig
              - lambda:ListTags
              - lambda:PutFunctionEventInvokeConfig
              - lambda:PutRuntimeManagementConfig
              - lambda:TagResource
              - lambda:UntagResource
              - lambda:UpdateFunctionCode
              - lambda:UpdateFunctionConfiguration
              - lambda:UpdateFunctionEventInvokeConfig
            Resource: !Sub arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${AWS::StackName}-*
            Condition: { StringEquals: { aws:ResourceTag/baton: !Ref AWS::StackName } }
          - Sid: Keys
            Effect: Allow
            Action: [ kms:DescribeKey, kms:GetKeyPolicy, kms:GetKeyRotationStatus, kms:ListResourceTags ]
            Resource: [ !GetAtt TableKey.Arn, !GetAtt CustodyKey.Arn, !GetAtt SecretsKey.Arn ]
          - Sid: TableKey
            Effect: Allow
            Action: [ kms:EnableKeyRotation, kms:PutKeyPolicy, kms:TagResource, kms:UntagResource, kms:UpdateKeyDescription ]
            Resource: !GetAtt TableKey.Arn
          - Sid: SeeIam
            Effect: Allow
            Action:
              - iam:GetPolicy
              - iam:GetPolicyVersion
              - iam:GetRole
              - iam:GetRolePolicy
              - iam:ListAttachedRolePolicies
              - iam:ListEntitiesForPolicy
              - iam:ListPolicyVersions
              - iam:ListRolePolicies
              - iam:ListRoleTags
            Resource:
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-*
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:policy/${AWS::StackName}-*
          - !If
            - HasBoundary
            - Sid: RolePolicies
              Effect: Allow
              Action: [ iam:DeleteRolePolicy, iam:PutRolePolicy ]
              Resource:
                - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-*Role-*
                - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
                - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
                - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
              Condition: { StringEquals: { iam:PermissionsBoundary: !Ref PermissionsBoundaryArn } }
            - !Ref AWS::NoValue
          - Sid: PassRoles
            Effect: Allow
            Action: [ iam:PassRole ]
            Resource:
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-*Role-*
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-release-key
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-reinstate
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-self-test
            Condition:
              StringEquals: { iam:PassedToService: [ lambda.amazonaws.com, scheduler.amazonaws.com, states.amazonaws.com ] }
          - Sid: NeverPeopleOrNodes
            Effect: Deny
            NotAction: [ iam:Get*, iam:List* ]
            Resource:
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-requester
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-approver
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-custodian
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-deployer
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${NodeRolePrefix}*
              - !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:policy/${AWS::StackName}-*
          - Sid: NeverNeighbours
            Effect: Deny
            Action: [ iam:DeleteRolePolicy, iam:PassRole, iam:PutRolePolicy ]
            Resource: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:role/${AWS::StackName}-*-*-*
          - Sid: NeverCustody
            Effect: Deny
            NotAction: [ kms:DescribeKey, kms:GetKeyPolicy, kms:GetKeyRotationStatus, kms:ListResourceTags ]
            Resource: [ !GetAtt CustodyKey.Arn, !GetAtt SecretsKey.Arn ]
          - Sid: NeverItems
            Effect: Deny
            Action:
              - dynamodb:*Item
              - dynamodb:DeleteTable
              - dynamodb:ExportTableToPointInTime
              - dynamodb:PartiQL*
              - dynamodb:Query
              - dynamodb:Scan
            Resource: !Sub ${LeaseTable.Arn}*
          - Sid: NeverAct
            Effect: Deny
            Action:
              - execute-api:Invoke
              - iam:DeleteRolePermissionsBoundary
              - lambda:InvokeFunction
              - ssm:GetParametersByPath
              - ssm:SendCommand
              - states:RedriveExecution
              - states:SendTaskFailure
              - states:SendTaskHeartbeat
              - states:SendTaskSuccess
              - states:StartExecution
            Resource: '*'
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/slack*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/relay*
              - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/${AWS::StackName}/power/*

  DeployerServicesPolicy:
    Type: AWS::IAM::ManagedPolicy
    Condition: Home
    Properties:
      ManagedPolicyName: !Sub ${AWS::StackName}-deployer-services
      Description: The other half of what the deployer of Baton may do.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: FindBucket
            Effect: Allow
            Action: cloudformation:DescribeStacks
            Resource: !Sub arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/aws-sam-cli-managed-default/*
          - Sid: Artefacts
            Effect: Allow
            Action: [ s3:GetObject, s3:GetObjectVersion, s3:PutObject ]
            Resource: !Sub arn:${AWS::Partition}:s3:::aws-sam-cli-managed-default-*/${AWS::StackName}/*
          - Sid: Workflow
            Effect: Allow
            Action:
              - states:CreateStateMachine
              - states:DeleteStateMachine
              - states:DescribeStateMachine
              - states:ListTagsForResource
              - states:TagResource
              - states:UntagResource
              - states:UpdateStateMachine
            Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover
          - Sid: Documents
            Effect: Allow
            Action:
              - ssm:AddTagsToResource
              - ssm:CreateDocument
              - ssm:DeleteDocument
              - ssm:DescribeDocument
              - ssm:GetDocument
              - ssm:ListTagsForResource
              - ssm:RemoveTagsFromResource
              - ssm:UpdateDocument
              - ssm:UpdateDocumentDefaultVersion
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${AWS::StackName}-fence
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${AWS::StackName}-rejoin
              - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${AWS::StackName}-inspect
          - Sid: Table
            Effect: Allow
            Action:
              - dynamodb:DescribeContinuousBackups
              - dynamodb:DescribeContributorInsights
              - dynamodb:DescribeKinesisStreamingDestination
              - dynamodb:DescribeTable
              - dynamodb:DescribeTableReplicaAutoScaling
              - dynamodb:DescribeTimeToLive
              - dynamodb:GetResourcePolicy
              - dynamodb:ListTagsOfResource
              - dynamodb:TagResource
              - dynamodb:UntagResource
              - dynamodb:UpdateContinuousBackups
              - dynamodb:UpdateTable
            Resource: !GetAtt LeaseTable.Arn
          - Sid: Messages
            Effect: Allow
            Action:
              - sns:GetDataProtectionPolicy
              - sns:GetSubscriptionAttributes
              - sns:GetTopicAttributes
              - sns:ListSubscriptionsByTopic
              - sns:ListTagsForResource
              - sns:SetSubscriptionAttributes
              - sns:SetTopicAttributes
              - sns:Subscribe
              - sns:TagResource
              - sns:Unsubscribe
              - sns:UntagResource
            Resource: !Ref Topic
          - Sid: Queue
            Effect: Allow
            Action:
              - sqs:GetQueueAttributes
              - sqs:GetQueueUrl
              - sqs:ListQueueTags
              - sqs:SetQueueAttributes
              - sqs:TagQueue
              - sqs:UntagQueue
            Resource: !GetAtt DeadLetterQueue.Arn
          - Sid: Schedules
            Effect: Allow
            Action: [ scheduler:CreateSchedule, scheduler:DeleteSchedule, scheduler:GetSchedule, scheduler:UpdateSchedule ]
            Resource: !Sub arn:${AWS::Partition}:scheduler:${AWS::Region}:${AWS::AccountId}:schedule/default/${AWS::StackName}-*
          - Sid: Rule
            Effect: Allow
            Action:
              - events:DeleteRule
              - events:DescribeRule
              - events:ListTagsForResource
              - events:ListTargetsByRule
              - events:PutRule
              - events:PutTargets
              - events:RemoveTargets
              - events:TagResource
              - events:UntagResource
            Resource: !Sub arn:${AWS::Partition}:events:${AWS::Region}:${AWS::AccountId}:rule/${AWS::StackName}-*
          - Sid: Logs
            Effect: Allow
            Action:
              - logs:AssociateKmsKey
              - logs:DeleteMetricFilter
              - logs:DescribeMetricFilters
              - logs:GetDataProtectionPolicy
              - logs:ListTagsForResource
              - logs:PutMetricFilter
              - logs:PutRetentionPolicy
              - logs:TagResource
              - logs:UntagResource
            Resource:
              - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/lambda/${AWS::StackName}-*
              - !Sub arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:log-group:/aws/vendedlogs/*/${AWS::StackName}-*
            Condition: { StringEquals: { aws:ResourceTag/baton: !Ref AWS::StackName } }
          - Sid: WithoutResources
            Effect: Allow
            Action:
              - application-autoscaling:DescribeScalableTargets
              - application-autoscaling:DescribeScalingPolicies
              - cloudformation:ValidateTemplate
              - ec2:DescribeSecurityGroups
              - ec2:DescribeSubnets
              - ec2:DescribeVpcs
              - kms:ListAliases
              - logs:CreateLogDelivery
              - logs:DeleteLogDelivery
              - logs:DescribeIndexPolicies
              - logs:DescribeLogGroups
              - logs:DescribeResourcePolicies
              - logs:GetLogDelivery
              - logs:ListLogDeliveries
              - logs:PutResourcePolicy
              - logs:UpdateLogDelivery
              - states:ValidateStateMachineDefinition
            Resource: '*'
          - Sid: Alarms
            Effect: Allow
            Action:
              - cloudwatch:DeleteAlarms
              - cloudwatch:DeleteDashboards
              - cloudwatch:GetDashboard
              - cloudwatch:ListTagsForResource
              - cloudwatch:PutDashboard
              - cloudwatch:PutMetricAlarm
              - cloudwatch:TagResource
              - cloudwatch:UntagResource
            Resource:
              - !Sub arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:${AWS::StackName}-*
              - !Sub arn:${AWS::Partition}:cloudwatch::${AWS::AccountId}:dashboard/${AWS::StackName}
          - Sid: CompositeAlarms
            Effect: Allow
            Action: [ cloudwatch:DescribeAlarms, cloudwatch:PutCompositeAlarm ]
            Resource: '*'
          - Sid: Api
            Effect: Allow
            Action: [ apigateway:DELETE, apigateway:GET, apigateway:PATCH, apigateway:POST, apigateway:PUT ]
            Resource:
              - !Sub arn:${AWS::Partition}:apigateway:${AWS::Region}::/apis/${ApprovalsApi}*
              - !Sub arn:${AWS::Partition}:apigateway:${AWS::Region}::/tags/*${ApprovalsApi}*
          - Sid: NeverNeighbours
            Effect: Deny
            NotAction: cloudwatch:DescribeAlarms
            Resource:
              - !Sub arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:${AWS::StackName}-*-*
              - !Sub arn:${AWS::Partition}:events:${AWS::Region}:${AWS::AccountId}:rule/${AWS::StackName}-*-*-*
              - !Sub arn:${AWS::Partition}:scheduler:${AWS::Region}:${AWS::AccountId}:schedule/default/${AWS::StackName}-*-*-*

  DeployerRole:
    Type: AWS::IAM::Role
    Condition: HasDeployer
    Properties:
      RoleName: !Sub ${AWS::StackName}-deployer
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - !If
            - HumanRoles
            - Effect: Allow
              Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:root' }
              Action: sts:AssumeRole
              Condition: { Bool: { aws:MultiFactorAuthPresent: 'true' }, StringEquals: { sts:RoleSessionName: '${aws:username}' } }
            - !Ref AWS::NoValue
          - !If
            - HasPipeline
            - { Effect: Allow, Principal: { AWS: !Ref PipelineRoleArn }, Action: sts:AssumeRole }
            - !Ref AWS::NoValue
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      ManagedPolicyArns: [ !Ref DeployerPolicy, !Ref DeployerServicesPolicy ]

  # ===== Alarms for the whole stack =====
  # The alarms for failing or throttled functions, and those that combine other alarms into one page or notice.
  FunctionThrottled:
    Type: AWS::CloudWatch::Alarm
    Condition: Home
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FunctionThrottled
      AlarmDescription: !Join
        - ' '
        - - "baton status - Functions that a failover needs were throttled in 2 of 3 minutes, because the account's concurrency is used up. The workflow retries, so failovers take longer. With Monitoring=essential, other functions in this Region count too. Risk of two signers: no."
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FunctionThrottled.md'
            - 'Runbook: docs/runbooks/FunctionThrottled.md'
      Metrics: !If
        - FullMonitoring
        - - Id: m1
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref AssessFunction } ]
              Period: 60
              Stat: Sum
          - Id: m2
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref RequestApprovalFunction } ]
              Period: 60
              Stat: Sum
          - Id: m3
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref TakeTermFunction } ]
              Period: 60
              Stat: Sum
          - Id: m4
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref FenceFunction } ]
              Period: 60
              Stat: Sum
          - Id: m5
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref ReleaseKeyFunction } ]
              Period: 60
              Stat: Sum
          - Id: m6
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref VerifyFunction } ]
              Period: 60
              Stat: Sum
          - Id: m7
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref SettleFunction } ]
              Period: 60
              Stat: Sum
          - Id: m8
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref ReinstateFunction } ]
              Period: 60
              Stat: Sum
          - Id: m9
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref WatchFunction } ]
              Period: 60
              Stat: Sum
          - Id: m10
            ReturnData: false
            MetricStat:
              Metric:
                Namespace: AWS/Lambda
                MetricName: Throttles
                Dimensions: [ { Name: FunctionName, Value: !Ref AnswerFunction } ]
              Period: 60
              Stat: Sum
          - { Id: 'e1', Expression: SUM(METRICS()), Label: throttles, ReturnData: true }
        - - Id: m1
            ReturnData: false
            MetricStat: { Metric: { Namespace: AWS/Lambda, MetricName: Throttles, Dimensions: [] }, Period: 60, Stat: Sum }
          - { Id: 'e1', Expression: 'FILL(m1, 0)', Label: throttles, ReturnData: true }
      EvaluationPeriods: 3
      DatapointsToAlarm: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  FunctionFailing:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FunctionFailing
      AlarmDescription: !Join
        - ' '
        - - 'baton status - Functions ended with an error in 3 of 5 minutes. One failed failover causes fewer errors, so suspect a missing permission, a defect or an AWS outage. Risk of two signers: no. Baton never releases a key after an error.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FunctionFailing.md'
            - 'Runbook: docs/runbooks/FunctionFailing.md'
      Metrics:
        - Id: m1
          ReturnData: false
          MetricStat:
            Metric: { Namespace: Baton, MetricName: !Sub '${AWS::StackName}-FunctionErrors', Dimensions: [] }
            Period: 60
            Stat: Sum
        - { Id: 'e1', Expression: 'FILL(m1, 0)', Label: errors, ReturnData: true }
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  ValidatorNeedsHuman:
    Type: AWS::CloudWatch::CompositeAlarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-ValidatorNeedsHuman
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A validator needs attention now. Baton also sends a page that names each one. This alarm fires even if those pages cannot be sent. Risk of two signers: only if a standby has its own key, a node was cloned, or the fleet is frozen over a suspected double signature. The status shows each of these.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}ValidatorNeedsHuman.md'
            - 'Runbook: docs/runbooks/ValidatorNeedsHuman.md'
      AlarmRule: !Sub ALARM("${FailoverFailed}") OR ALARM("${FailoverTimedOut}") OR ALARM("${FailoverAborted}") OR ALARM("${NeedsPerson}") OR ALARM("${GuardSilent}") OR ALARM("${ApprovalWaiting}") OR ALARM("${ValidatorFailing}") OR ALARM("${ChainUnobservable}")
      ActionsSuppressor: !Ref FleetPaused
      ActionsSuppressorWaitPeriod: 60
      ActionsSuppressorExtensionPeriod: 60
      AlarmActions: [ !Ref Topic ]
      OKActions: [ !Ref Topic ]

  FleetNeedsCare:
    Type: AWS::CloudWatch::CompositeAlarm
    Condition: FullAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-FleetNeedsCare
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A standby, a guard or a fence needs attention. Nothing is down yet, so this can wait for working hours. Risk of two signers: only if a standby has its own key, which cannot wait and also fires NeedsPerson.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}FleetNeedsCare.md'
            - 'Runbook: docs/runbooks/FleetNeedsCare.md'
      AlarmRule: !Sub ALARM("${GuardUnarmed}") OR ALARM("${StandbyNotReady}") OR ALARM("${FenceTestFailed}")
      AlarmActions: [ !Ref Topic ]

  MaintenanceDue:
    Type: AWS::CloudWatch::Alarm
    Condition: EssentialAtHome
    Properties:
      AlarmName: !Sub ${AWS::StackName}-MaintenanceDue
      AlarmDescription: !Join
        - ' '
        - - 'baton status - A standby, a guard or a fence needs attention. Nothing is down yet, so this can wait for working hours. Risk of two signers: only if a standby has its own key, which cannot wait and also fires NeedsPerson.'
          - !If
            - HasRunbooks
            - !Sub 'Runbook: ${RunbooksUrl}MaintenanceDue.md'
            - 'Runbook: docs/runbooks/MaintenanceDue.md'
      Namespace: Baton
      MetricName: MaintenanceDue
      Dimensions: [ { Name: service, Value: !Ref AWS::StackName } ]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 15
      DatapointsToAlarm: 15
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [ !Ref Topic ]

  # ===== Dashboard =====
  # The CloudWatch dashboard (with Monitoring=full), and the function that draws Baton's console in it.
  ConsoleFunction:
    Type: AWS::Serverless::Function
    Condition: Home
    Metadata:
      BuildMethod: esbuild
      BuildProperties:
        EntryPoints: [ operators/console.ts ]
        Format: esm
        OutExtension: [ .js=.mjs ]
        Target: node24
        MainFields: module,main
        Minify: true
        Sourcemap: true
        External: [ '@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients' ]
        Banner: [ "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" ]
    Properties:
      FunctionName: !Sub ${AWS::StackName}-console
      Description: A page for the dashboard, who signs and what waits. Changes nothing.
      Handler: console.handler
      Role: !GetAtt ConsoleRole.Arn
      Timeout: 25
      MemorySize: 512
      LoggingConfig: { LogGroup: !Ref ConsoleLogs }

  ConsoleLogs:
    Type: AWS::Logs::LogGroup
    Condition: Home
    Properties:
      LogGroupName: !Sub /aws/lambda/${AWS::StackName}-console
      RetentionInDays: !Ref LogRetentionDays
      Tags: [ { Key: baton, Value: !Ref AWS::StackName } ]
      KmsKeyId: !GetAtt TableKey.Arn

  ConsoleRole:
    Type: AWS::IAM::Role
    Condition: Home
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [ { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole } ]
      PermissionsBoundary: !If [ HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue ]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: ReadItems
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys:
                      - lease#*
                      - node#*
                      - config#*
                      - fleet
                      - pause#*
                      - breaker#*
                      - quarantine#*
                      - approvals#*
                      - batch#*
                      - history#*
                      - watch#*
                      - watcher#*
                      - survey#*
                      - table
                  'Null': { dynamodb:LeadingKeys: 'false' }
              - Sid: ReadApprovals
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt LeaseTable.Arn
                Condition:
                  ForAllValues:StringLike: { dynamodb:LeadingKeys: [ approval#* ] }
                  ForAllValues:StringEquals:
                    dynamodb:Attributes:
                      - pk
                      - id
                      - purpose
                      - validator
                      - execution
                      - planHash
                      - term
                      - node
                      - requester
                      - approvers
                      - quorum
                      - state
                      - decisions
                      - createdAtMs
                      - expiresAtMs
                      - sentence
                      - version
                  'Null': { dynamodb:LeadingKeys: 'false', dynamodb:Attributes: 'false' }
                  StringEqualsIfExists: { dynamodb:Select: SPECIFIC_ATTRIBUTES }
              - Sid: SeeExecutions
                Effect: Allow
                Action: [ states:DescribeExecution, states:GetExecutionHistory ]
                Resource: !Sub arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:execution:${AWS::StackName}-failover:*
              - Sid: SeeTable
                Effect: Allow
                Action: dynamodb:DescribeTable
                Resource: !GetAtt LeaseTable.Arn
              - Sid: OwnLog
                Effect: Allow
                Action: [ logs:CreateLogStream, logs:PutLogEvents ]
                Resource: !GetAtt ConsoleLogs.Arn
              - { Sid: Trace, Effect: Allow, Action: [ xray:PutTraceSegments, xray:PutTelemetryRecords ], Resource: '*' }

  Dashboard:
    Type: AWS::CloudWatch::Dashboard
    Condition: FullAtHome
    Properties:
      DashboardName: !Ref AWS::StackName
      DashboardBody: !Sub |
        {
          "start": "-PT3H",
          "widgets": [
          {
            "type": "text", "x": 0, "y": 0, "width": 24, "height": 2,
            "properties": { "markdown": "# ${AWS::StackName}: only the holder signs\n`baton status` shows who may sign now and what to run next. Each alarm has a runbook of the same name in `docs/runbooks/`." }
          },
          {
            "type": "custom", "x": 0, "y": 2, "width": 24, "height": 14,
            "properties": {
              "title": "Signers, health, failover readiness and open approvals", "endpoint": "${ConsoleFunction.Arn}", "params": { "page": "fleet" },
              "updateOn": { "refresh": true, "resize": false, "timeRange": false }
            }
          },
          {
            "type": "alarm", "x": 0, "y": 16, "width": 24, "height": 5,
            "properties": {
              "title": "Alarms",
              "alarms": [
                "${ValidatorNeedsHuman.Arn}",
                "${TwoSignersSuspected.Arn}",
                "${FleetNeedsCare.Arn}",
                "${FleetPaused.Arn}",
                "${WatcherSilent.Arn}",
                "${SurveySilent.Arn}",
                "${FailoverFailed.Arn}",
                "${FailoverTimedOut.Arn}",
                "${FailoverAborted.Arn}",
                "${NeedsPerson.Arn}",
                "${GuardSilent.Arn}",
                "${ApprovalWaiting.Arn}",
                "${DeadLetters.Arn}",
                "${FunctionThrottled.Arn}",
                "${TableThrottled.Arn}",
                "${FunctionFailing.Arn}",
                "${ValidatorFailing.Arn}",
                "${ChainUnobservable.Arn}",
                "${DutyHealthCritical.Arn}",
                "${DutyHealthSilent.Arn}",
                "${TableUnsafe.Arn}",
                "${GuardUnarmed.Arn}",
                "${StandbyNotReady.Arn}",
                "${DrillOverdue.Arn}",
                "${FenceTestFailed.Arn}",
                "${AlertDeliveryUntested.Arn}"
              ]
            }
          },
          {
            "type": "metric", "x": 0, "y": 21, "width": 8, "height": 6,
            "properties": {
              "title": "Verdict of each validator: 0 healthy, 1 suspect, 2 failing, 3 halted, 4 unobservable, 5 inactive", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0, "max": 5 } },
              "metrics": [
                [{ "expression": "SEARCH('{Baton,service,Validator} MetricName=\"Verdict\" service=\"${AWS::StackName}\"', 'Maximum', 60)", "id": "e1", "label": "" }]
              ]
            }
          },
          {
            "type": "metric", "x": 8, "y": 21, "width": 8, "height": 6,
            "properties": {
              "title": "Fleet by verdict", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "FleetHealthy", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "FleetSuspect", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "FleetFailing", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "FleetHalted", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "FleetUnobservable", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 16, "y": 21, "width": 8, "height": 6,
            "properties": {
              "title": "Validators by duty health", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "DutyHealthCritical", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "DutyHealthWarning", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "DutyHealthSilent", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "ValidatorsInactive", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 0, "y": 27, "width": 8, "height": 6,
            "properties": {
              "title": "Term of each lease: a step is a change of holder", "region": "${AWS::Region}", "view": "timeSeries", "period": 60,
              "metrics": [
                [{ "expression": "SEARCH('{Baton,service,Validator} MetricName=\"LeaseTerm\" service=\"${AWS::StackName}\"', 'Maximum', 60)", "id": "e1", "label": "" }]
              ]
            }
          },
          {
            "type": "metric", "x": 8, "y": 27, "width": 8, "height": 6,
            "properties": {
              "title": "Phase of each lease: 0 HELD, 1 FENCING, 2 FENCED, 3 RELEASED", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0, "max": 3 } },
              "metrics": [
                [{ "expression": "SEARCH('{Baton,service,Validator} MetricName=\"LeasePhase\" service=\"${AWS::StackName}\"', 'Maximum', 60)", "id": "e1", "label": "" }]
              ]
            }
          },
          {
            "type": "metric", "x": 16, "y": 27, "width": 8, "height": 6,
            "properties": {
              "title": "Guards, standbys, and what needs a person", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "TwoSigners", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "NeedsPerson", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "GuardsSilent", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "GuardsUnarmed", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "CannotFailOver", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "StandbysNotReady", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "ValidatorsPaused", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 0, "y": 33, "width": 12, "height": 6,
            "properties": {
              "title": "Duration of each step of a failover, p90, ms", "region": "${AWS::Region}", "view": "timeSeries", "period": 300, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Assess", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "TakeTerm", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Fence", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "ReleaseKey", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Verify", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Settle", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Rejoin", { "stat": "p90" }],
                ["Baton", "StepMs", "service", "${AWS::StackName}", "Step", "Reinstate", { "stat": "p90" }]
              ]
            }
          },
          {
            "type": "metric", "x": 12, "y": 33, "width": 6, "height": 6,
            "properties": {
              "title": "Time to fence, by evidence, ms", "region": "${AWS::Region}", "view": "timeSeries", "period": 300, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "FenceMs", "service", "${AWS::StackName}", "Evidence", "relinquished", { "stat": "Maximum" }],
                ["Baton", "FenceMs", "service", "${AWS::StackName}", "Evidence", "stopped", { "stat": "Maximum" }],
                ["Baton", "FenceMs", "service", "${AWS::StackName}", "Evidence", "powered-off", { "stat": "Maximum" }],
                ["Baton", "FenceMs", "service", "${AWS::StackName}", "Evidence", "lapsed", { "stat": "Maximum" }],
                ["Baton", "FenceMs", "service", "${AWS::StackName}", "Evidence", "attested", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 18, "y": 33, "width": 6, "height": 6,
            "properties": {
              "title": "Time from key release to first signature, ms", "region": "${AWS::Region}", "view": "timeSeries", "period": 300, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "ReleaseToSignatureMs", "service", "${AWS::StackName}", { "stat": "p50" }],
                ["Baton", "ReleaseToSignatureMs", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 0, "y": 39, "width": 8, "height": 6,
            "properties": {
              "title": "Time to probe a validator, ms", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "ProbeMs", "service", "${AWS::StackName}", { "stat": "p50" }],
                ["Baton", "ProbeMs", "service", "${AWS::StackName}", { "stat": "p99" }],
                ["Baton", "ProbeMs", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 8, "y": 39, "width": 8, "height": 6,
            "properties": {
              "title": "Wait for approval: pending in s, answered in ms", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "ApprovalWaitingSeconds", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "ApprovalWaitMs", "service", "${AWS::StackName}", { "stat": "Maximum", "yAxis": "right" }]
              ]
            }
          },
          {
            "type": "metric", "x": 16, "y": 39, "width": 8, "height": 6,
            "properties": {
              "title": "Executions", "region": "${AWS::Region}", "view": "timeSeries", "period": 300, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["AWS/States", "ExecutionsStarted", "StateMachineArn", "${FailoverStateMachine}", { "stat": "Sum" }],
                ["AWS/States", "ExecutionsSucceeded", "StateMachineArn", "${FailoverStateMachine}", { "stat": "Sum" }],
                ["AWS/States", "ExecutionsFailed", "StateMachineArn", "${FailoverStateMachine}", { "stat": "Sum" }],
                ["AWS/States", "ExecutionsTimedOut", "StateMachineArn", "${FailoverStateMachine}", { "stat": "Sum" }],
                ["AWS/States", "ExecutionsAborted", "StateMachineArn", "${FailoverStateMachine}", { "stat": "Sum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 0, "y": 45, "width": 12, "height": 6,
            "properties": {
              "title": "Days since the last drill and the last acknowledged alert test", "region": "${AWS::Region}", "view": "timeSeries", "period": 300, "yAxis": { "left": { "min": 0 } },
              "annotations": {
                "horizontal": [
                  { "label": "drill overdue", "value": ${DrillOverdueDays} },
                  { "label": "alert test overdue", "value": ${AlertTestOverdueDays} }
                ]
              },
              "metrics": [
                ["Baton", "DrillAgeDays", "service", "${AWS::StackName}", { "stat": "Maximum" }],
                ["Baton", "AlertTestAgeDays", "service", "${AWS::StackName}", { "stat": "Maximum" }]
              ]
            }
          },
          {
            "type": "metric", "x": 12, "y": 45, "width": 12, "height": 6,
            "properties": {
              "title": "Heartbeats: watch rounds and surveys per minute", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "yAxis": { "left": { "min": 0 } },
              "metrics": [
                ["Baton", "WatchRounds", "service", "${AWS::StackName}", { "stat": "Sum" }],
                ["Baton", "SurveyDone", "service", "${AWS::StackName}", { "stat": "Sum" }]
              ]
            }
          }
          ]
        }

Outputs:
  NextCommand:
    Condition: Home
    Description: The command to run next. It configures the command line and shows the status.
    Value: !Join
      - ''
      - - !Sub 'export BATON_TABLE=${LeaseTable} BATON_KMS_KEY=${CustodyKey.Arn} '
        - !Sub 'BATON_STATE_MACHINE=arn:${AWS::Partition}:states:${AWS::Region}:${AWS::AccountId}:stateMachine:${AWS::StackName}-failover '
        - !Sub BATON_TOPIC=${Topic} BATON_APPROVALS_URL=https://${ApprovalsApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}; npm run baton -- status
  ApprovalsUrl:
    Condition: Home
    Description: The endpoint to which the command line sends requests and approvals, signed with IAM credentials.
    Value: !Sub https://${ApprovalsApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}
  SlackUrl:
    Condition: HasSlack
    Description: Interactivity URL for the Slack app. See docs/guides/alerts.md.
    Value: !Sub https://${ApprovalsApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}/slack
  LeaseTableArn:
    Condition: Home
    Description: The lease table. Use it as HomeTableArn in a vantage stack. It is kept when the stack is deleted.
    Value: !GetAtt LeaseTable.Arn
  TableKeyArn:
    Description: KMS key of the table, the topic, the queue and the logs. Use it as HomeTableKeyArn in a vantage stack. It is kept when the stack is deleted.
    Value: !GetAtt TableKey.Arn
  CustodyKeyArn:
    Condition: Home
    Description: KMS key that seals the validators' keys. It is kept when the stack is deleted. Without it, no sealed key can be opened.
    Value: !GetAtt CustodyKey.Arn
  StateMachineArn:
    Condition: Home
    Description: The failover workflow. Use it as HomeStateMachineArn in a vantage stack.
    Value: !Ref FailoverStateMachine
  TopicArn:
    Description: The SNS topic that receives all alerts. Add your on-call tool as a subscriber.
    Value: !Ref Topic
  NodePolicyArn:
    Condition: Home
    Description: Attach it to the role of each node, and tag that role with baton-node and baton-validator.
    Value: !Ref NodePolicy
  ValidatorsPerMachine: { Condition: Home, Description: How many validators the tags of one node role can name., Value: '16' }
  GateNodePolicyArn:
    Condition: Home
    Description: Attach it, in addition to NodePolicy, to the role of each node of a validator with custody gate.
    Value: !Ref GateNodePolicy
  SigningNodePolicyArn:
    Condition: HasSigningKeys
    Description: Attach it, in addition to NodePolicy and GateNodePolicy, to the role of each node that signs with a key in KMS.
    Value: !Ref SigningNodePolicy
  FenceRoleArn:
    Condition: Home
    Description: Pass this role to templates/reach.yaml if you have nodes in another account or Region.
    Value: !GetAtt FenceRole.Arn
  RejoinRoleArn:
    Condition: Home
    Description: Pass this role to templates/reach.yaml if you have nodes in another account or Region.
    Value: !GetAtt RejoinRole.Arn
  FenceTestRoleArn:
    Condition: Home
    Description: Pass this role to templates/reach.yaml if you have nodes in another account or Region.
    Value: !GetAtt FenceTestRole.Arn
  SelfTestFunctionArn:
    Condition: Home
    Description: The function that baton doctor --self-test invokes.
    Value: !GetAtt SelfTestFunction.Arn
  InstallBucketName: { Condition: Home, Description: Nodes fetch their guard from this bucket., Value: !Ref InstallBucket }
  ExecutionsLink:
    Condition: Home
    Description: The failover executions in the AWS console.
    Value: !Sub 'https://${AWS::Region}.console.aws.amazon.com/states/home?region=${AWS::Region}#/statemachines/view/${FailoverStateMachine}'
  DashboardLink:
    Condition: FullAtHome
    Description: The CloudWatch dashboard in the AWS console.
    Value: !Sub 'https://${AWS::Region}.console.aws.amazon.com/cloudwatch/home?region=${AWS::Region}#dashboards:name=${AWS::StackName}'
  AlarmsLink:
    Description: The alarms of this stack in the AWS console.
    Value: !Sub 'https://${AWS::Region}.console.aws.amazon.com/cloudwatch/home?region=${AWS::Region}#alarmsV2:?search=${AWS::StackName}-'
  AfterDelete:
    Condition: Home
    Description: The resources that sam delete keeps on purpose.
    Value: !Sub 'Kept: table ${LeaseTable} (deletion protection is on), keys ${TableKey}, ${CustodyKey} and ${SecretsKey}, bucket ${InstallBucket}. See docs/operations/keys.md#leave-baton.'
