AWSTemplateFormatVersion: '2010-09-09'
Description: >-
  The role of one node of Baton, in the account of the home stack. Only that machine may assume it, wherever it runs.

Parameters:
  NodeId:
    Type: String
    Description: ID of the machine, as i-... or mi-...
    AllowedPattern: '^m?i-[a-f0-9]{8,17}$'
  NodeAccount:
    Type: String
    Description: Account of the machine.
    AllowedPattern: '^\d{12}$'
  NodeRegion:
    Type: String
    Description: Region of the machine, or of its hybrid activation.
    AllowedPattern: '^[a-z]{2}(-[a-z]+){1,2}-\d$'
  Validators:
    Type: String
    Description: One to 16 validators that the node serves, separated by commas.
    AllowedPattern: '^[a-z0-9-]{1,40}(,[a-z0-9-]{1,40}){0,15}$'
  PolicyArns:
    Type: CommaDelimitedList
    Description: NodePolicyArn of the home stack; with custody gate also GateNodePolicyArn, and SigningNodePolicyArn for a key in KMS.
    AllowedPattern: '^arn:aws[a-z-]*:iam::\d{12}:policy/[\w-]{1,128}$'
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
  IsHybrid: !Equals [!Select [0, !Split ['-', !Ref NodeId]], mi]
  HasValidator2: !Not [!Equals [!Select [1, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator3: !Not [!Equals [!Select [2, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator4: !Not [!Equals [!Select [3, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator5: !Not [!Equals [!Select [4, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator6: !Not [!Equals [!Select [5, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator7: !Not [!Equals [!Select [6, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator8: !Not [!Equals [!Select [7, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator9: !Not [!Equals [!Select [8, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator10: !Not [!Equals [!Select [9, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator11: !Not [!Equals [!Select [10, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator12: !Not [!Equals [!Select [11, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator13: !Not [!Equals [!Select [12, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator14: !Not [!Equals [!Select [13, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator15: !Not [!Equals [!Select [14, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]
  HasValidator16: !Not [!Equals [!Select [15, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']], '']]

Resources:
  NodeRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${NodeRolePrefix}${NodeId}
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          # AWS puts the machine's ARN into that machine's credentials. Session tags are not allowed, because they would override the role's tags.
          - Effect: Allow
            Principal: { AWS: !Sub 'arn:${AWS::Partition}:iam::${NodeAccount}:root' }
            Action: sts:AssumeRole
            Condition:
              StringEquals: { sts:RoleSessionName: !Ref NodeId }
              ArnEquals: !If
                - IsHybrid
                - ssm:SourceInstanceARN: !Sub arn:${AWS::Partition}:ssm:${NodeRegion}:${NodeAccount}:managed-instance/${NodeId}
                - ec2:SourceInstanceARN: !Sub arn:${AWS::Partition}:ec2:${NodeRegion}:${NodeAccount}:instance/${NodeId}
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundaryArn, !Ref AWS::NoValue]
      ManagedPolicyArns: !Ref PolicyArns
      # The tags determine which table items the node may read and write. The machine's own account cannot change them.
      Tags:
        - { Key: baton-node, Value: !Ref NodeId }
        - { Key: baton-validator, Value: !Select [0, !Split [',', !Ref Validators]] }
        - !If [HasValidator2, { Key: baton-validator-2, Value: !Select [1, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator3, { Key: baton-validator-3, Value: !Select [2, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator4, { Key: baton-validator-4, Value: !Select [3, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator5, { Key: baton-validator-5, Value: !Select [4, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator6, { Key: baton-validator-6, Value: !Select [5, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator7, { Key: baton-validator-7, Value: !Select [6, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator8, { Key: baton-validator-8, Value: !Select [7, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator9, { Key: baton-validator-9, Value: !Select [8, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator10, { Key: baton-validator-10, Value: !Select [9, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator11, { Key: baton-validator-11, Value: !Select [10, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator12, { Key: baton-validator-12, Value: !Select [11, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator13, { Key: baton-validator-13, Value: !Select [12, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator14, { Key: baton-validator-14, Value: !Select [13, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator15, { Key: baton-validator-15, Value: !Select [14, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
        - !If [HasValidator16, { Key: baton-validator-16, Value: !Select [15, !Split [',', !Sub '${Validators},,,,,,,,,,,,,,,']] }, !Ref AWS::NoValue]
