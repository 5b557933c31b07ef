AWSTemplateFormatVersion: '2010-09-09'
Description: >-
  Baton's SSM documents rejoin and inspect for this account and Region. Deploy it after reach.yaml with SeparateDocuments=true.

Parameters:
  HomeStack:
    Type: String
    Description: Name of Baton's home stack.
    AllowedPattern: '^[A-Za-z][A-Za-z0-9-]{0,31}$'

Resources:
  RejoinDocument:
    Type: AWS::SSM::Document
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
    Properties:
      Name: !Sub ${HomeStack}-inspect
      DocumentType: Command
      DocumentFormat: YAML
      TargetType: /
      UpdateMethod: NewVersion
      Content:
        Fn::Transform: { Name: AWS::Include, Parameters: { Location: ../documents/inspect.yaml } }
