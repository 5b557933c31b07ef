/** `lambda(id, …)` defines three resources for each: `<id>Function`, `<id>Role` and `<id>Logs`. */
export type FunctionId =
  | 'AlertTest'
  | 'Announce'
  | 'Answer'
  | 'Assess'
  | 'Conclude'
  | 'Console'
  | 'Drill'
  | 'Fence'
  | 'FenceTest'
  | 'Prune'
  | 'Reinstate'
  | 'Rejoin'
  | 'Relay'
  | 'ReleaseKey'
  | 'RequestApproval'
  | 'SelfTest'
  | 'Settle'
  | 'Slack'
  | 'StartOnAlarm'
  | 'Survey'
  | 'TakeRequest'
  | 'TakeTerm'
  | 'Verify'
  | 'Watch';

/**
 * The resources that `ref` and `getAtt` accept. ../template.ts fails to compile if one of them is
 * not defined. The list is written out because inferring it from the resources would be circular.
 */
export type LogicalId =
  | `${FunctionId}${'Function' | 'Role' | 'Logs'}`
  | `${'Table' | 'Custody' | 'Secrets'}Key`
  | `${'Node' | 'GateNode' | 'SigningNode'}Policy`
  | `${'Requester' | 'Approver' | 'Custodian' | 'Doctor' | 'Carry'}Policy`
  | `${'Deployer' | 'DeployerServices'}Policy`
  | `Failover${'StateMachine' | 'Role' | 'Logs'}`
  | 'AlarmRule'
  | 'ApprovalsApi'
  | 'ApprovalsLogs'
  | 'DeadLetterQueue'
  | 'EndRule'
  | 'FleetPaused'
  | 'InstallBucket'
  | 'LeaseTable'
  | 'ScheduleRole'
  | 'Topic'
  | 'WarmRole';
