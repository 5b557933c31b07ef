AWSTemplateFormatVersion: '2010-09-09'
Description: >-
  Lets Baton fence the nodes of this account and Region. Each role has the same rights over machines as its function has in the home stack.

Parameters:
  HomeStack:
    Type: String
    Description: Name of Baton's home stack.
    AllowedPattern: '^[A-Za-z][A-Za-z0-9-]{0,31}$'
  HomeAccount:
    Type: String
    Description: Account of the home stack.
    AllowedPattern: '^\d{12}$'
  ExternalId:
    Type: String
    Description: The id of the home stack's custody key, which is the last part of its output CustodyKeyArn.
    AllowedPattern: '^[a-f0-9-]{36}$'
  FenceRoleArn:
    Type: String
    Description: The output of the same name from the home stack.
    AllowedPattern: '^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@-]{1,64}$'
  RejoinRoleArn:
    Type: String
    Description: The output of the same name from the home stack.
    AllowedPattern: '^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@-]{1,64}$'
  FenceTestRoleArn:
    Type: String
    Description: The output of the same name from the home stack.
    AllowedPattern: '^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@-]{1,64}$'
  PermissionsBoundaryArn:
    Type: String
    Description: A permissions boundary for every role of this stack. Empty for none.
    Default: ''
    AllowedPattern: '^$|^arn:aws[a-z-]*:iam::(\d{12}|aws):policy/[\w+=,.@/-]{1,512}$'
    ConstraintDescription: empty or the ARN of an IAM policy
  SeparateDocuments:
    Type: String
    Description: True if documents.yaml deploys rejoin and inspect. With them, this template is too large to deploy without S3.
    Default: 'false'
    AllowedValues: ['true', 'false']

Conditions:
  HasAllDocuments: !Equals [!Ref SeparateDocuments, 'false']
  HasBoundary: !Not [!Equals [!Ref PermissionsBoundaryArn, '']]

Resources:
  FenceDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: !Sub ${HomeStack}-fence
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content:
        Fn::Transform: { Name: AWS::Include, Parameters: { Location: ../documents/fence.yaml } }
  RejoinDocument:
    Type: AWS::SSM::Document
    Condition: HasAllDocuments
    Properties:
      Name: !Sub ${HomeStack}-rejoin
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content:
        Fn::Transform: { Name: AWS::Include, Parameters: { Location: ../documents/rejoin.yaml } }
  InspectDocument:
    Type: AWS::SSM::Document
    Condition: HasAllDocuments
    Properties:
      Name: !Sub ${HomeStack}-inspect
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content:
        Fn::Transform: { Name: AWS::Include, Parameters: { Location: ../documents/inspect.yaml } }
  # Stops a validator or its machine. It can act only on machines with the tag baton.
  FenceRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${HomeStack}-reach-${AWS::Region}-fence
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Ref FenceRoleArn }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { sts:ExternalId: !Ref ExternalId }
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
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
                Condition:
                  StringEquals: { ssm:resourceTag/baton: !Ref HomeStack }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ssm:ListCommands, ssm:GetCommandInvocation]
                Resource: '*'
              - Sid: CutPower
                Effect: Allow
                Action: ec2:StopInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition:
                  StringEquals: { ec2:ResourceTag/baton: !Ref HomeStack }
              - Sid: SeePower
                Effect: Allow
                Action: [ec2:DescribeInstances, ec2:DescribeInstanceTypes]
                Resource: '*'
              - Sid: NeverOtherRegions
                Effect: Deny
                Action: [ec2:*, ssm:*]
                Resource: '*'
                Condition:
                  StringNotEquals: { aws:RequestedRegion: !Ref AWS::Region }
  # Powers a fenced node on, and makes it a standby.
  RejoinRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${HomeStack}-reach-${AWS::Region}-rejoin
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Ref RejoinRoleArn }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { sts:ExternalId: !Ref ExternalId }
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: SendThisDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${HomeStack}-rejoin
              - Sid: ToMachinesOfThisStack
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                Condition:
                  StringEquals: { ssm:resourceTag/baton: !Ref HomeStack }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ssm:ListCommands, ssm:GetCommandInvocation]
                Resource: '*'
              - Sid: RestorePower
                Effect: Allow
                Action: ec2:StartInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition:
                  StringEquals: { ec2:ResourceTag/baton: !Ref HomeStack }
              # EC2 needs a grant to attach a volume under a customer managed key.
              - Sid: AttachEncryptedVolumes
                Effect: Allow
                Action: kms:CreateGrant
                Resource: !Sub arn:${AWS::Partition}:kms:${AWS::Region}:*:key/*
                Condition:
                  Bool: { kms:GrantIsForAWSResource: 'true' }
                  StringEquals: { kms:ViaService: !Sub 'ec2.${AWS::Region}.${AWS::URLSuffix}' }
              - Sid: SeePower
                Effect: Allow
                Action: ec2:DescribeInstances
                Resource: '*'
              - Sid: NeverOtherRegions
                Effect: Deny
                Action: [ec2:*, ssm:*]
                Resource: '*'
                Condition:
                  StringNotEquals: { aws:RequestedRegion: !Ref AWS::Region }
  # Tests the fences. A dry run of StopInstances needs the same permission as a real call.
  FenceTestRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${HomeStack}-reach-${AWS::Region}-fence-test
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Ref FenceTestRoleArn }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { sts:ExternalId: !Ref ExternalId }
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: SendThisDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${HomeStack}-inspect
              - Sid: ToMachinesOfThisStack
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:managed-instance/*
                Condition:
                  StringEquals: { ssm:resourceTag/baton: !Ref HomeStack }
              - Sid: FollowCommands
                Effect: Allow
                Action: [ssm:ListCommands, ssm:GetCommandInvocation]
                Resource: '*'
              - Sid: AskToCutPower
                Effect: Allow
                Action: ec2:StopInstances
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition:
                  StringEquals: { ec2:ResourceTag/baton: !Ref HomeStack }
              - Sid: SeeStopProtection
                Effect: Allow
                Action: ec2:DescribeInstanceAttribute
                Resource: !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition:
                  StringEquals: { ec2:ResourceTag/baton: !Ref HomeStack }
              - Sid: SeePower
                Effect: Allow
                Action: [ec2:DescribeInstances, ec2:DescribeInstanceTypes, ec2:DescribeSpotInstanceRequests]
                Resource: '*'
              - Sid: NeverOtherRegions
                Effect: Deny
                Action: [ec2:*, ssm:*]
                Resource: '*'
                Condition:
                  StringNotEquals: { aws:RequestedRegion: !Ref AWS::Region }
  # Read-only. The home stack's DoctorPolicy determines who may assume it.
  DoctorRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${HomeStack}-reach-${AWS::Region}-doctor
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${HomeAccount}:root' }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { sts:ExternalId: !Ref ExternalId }
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      Policies:
        - PolicyName: work
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: SeeMachines
                Effect: Allow
                Action: [ssm:DescribeInstanceInformation, ec2:DescribeInstances]
                Resource: '*'
              - Sid: ReadDocuments
                Effect: Allow
                Action: ssm:GetDocument
                Resource:
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${FenceDocument}
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${HomeStack}-rejoin
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${HomeStack}-inspect
              - Sid: NeverOtherRegions
                Effect: Deny
                Action: [ec2:*, ssm:*]
                Resource: '*'
                Condition:
                  StringNotEquals: { aws:RequestedRegion: !Ref AWS::Region }
