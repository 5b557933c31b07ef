AWSTemplateFormatVersion: '2010-09-09'
Description: >-
  Prepares the machines of this account and Region as Baton nodes. Creates a role for their SSM agent and the document that installs a guard.

Parameters:
  HomeStack:
    Type: String
    Description: Name of Baton's home stack.
    AllowedPattern: '^[A-Za-z][A-Za-z0-9-]{0,31}$'
  HomeAccount:
    Type: String
    Description: Account of the home stack.
    AllowedPattern: '^\d{12}$'
  NodeRolePrefix:
    Type: String
    Description: Same value as in the home stack.
    Default: baton-node-
    AllowedPattern: '^[A-Za-z0-9_-]{4,40}$'
  PermissionsBoundaryArn:
    Type: String
    Description: A permissions boundary for every role of this stack. Empty for none.
    Default: ''
    AllowedPattern: '^$|^arn:aws[a-z-]*:iam::(\d{12}|aws):policy/[\w+=,.@/-]{1,512}$'
    ConstraintDescription: empty or the ARN of an IAM policy

Conditions:
  HasBoundary: !Not [!Equals [!Ref PermissionsBoundaryArn, '']]

Resources:
  # Runs the files that it is given as root. Only an administrator of this account may send it, and none of Baton's roles.
  InstallDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: !Sub ${HomeStack}-install
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content:
        Fn::Transform: { Name: AWS::Include, Parameters: { Location: ../documents/install.yaml } }
  # Attach this policy to a machine that already has a role. Each node role trusts only one machine (node.yaml).
  MachinePolicy:
    Type: AWS::IAM::ManagedPolicy
    Properties:
      ManagedPolicyName: !Sub ${HomeStack}-machine-${AWS::Region}
      Description: A machine takes its node role in the account of Baton.
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: TakeNodeRole
            Effect: Allow
            Action: sts:AssumeRole
            Resource:
              - !Sub arn:${AWS::Partition}:iam::${HomeAccount}:role/${NodeRolePrefix}i-*
              - !Sub arn:${AWS::Partition}:iam::${HomeAccount}:role/${NodeRolePrefix}mi-*
          # AmazonSSMManagedInstanceCore lets a machine read every parameter in the account.
          - Sid: NeverSecrets
            Effect: Deny
            Action: ssm:*Parameter*
            Resource:
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/${HomeStack}/slack*
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/${HomeStack}/relay*
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/${HomeStack}/power*
              # A recursive read of a parent path would return the secrets too.
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/${HomeStack}
              - !Sub arn:${AWS::Partition}:ssm:*:${HomeAccount}:parameter/${HomeStack}/
          # CloudWatchAgentServerPolicy lets a machine write any metric, which could silence an alarm.
          - Sid: NeverMeasure
            Effect: Deny
            Action: cloudwatch:PutMetricData
            Resource: '*'
            Condition:
              StringEquals: { cloudwatch:namespace: Baton }
  # For machines without a role. EC2 instances get it through the instance profile, and other machines through a hybrid activation.
  MachineRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${HomeStack}-machine-${AWS::Region}
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: !Sub 'ec2.${AWS::URLSuffix}' }
            Action: sts:AssumeRole
          - Effect: Allow
            Principal: { Service: ssm.amazonaws.com }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { aws:SourceAccount: !Ref AWS::AccountId }
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      ManagedPolicyArns:
        - !Ref MachinePolicy
        - !Sub arn:${AWS::Partition}:iam::aws:policy/AmazonSSMManagedInstanceCore
  MachineProfile:
    Type: AWS::IAM::InstanceProfile
    Properties:
      InstanceProfileName: !Ref MachineRole
      Roles: [!Ref MachineRole]
