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
