# yaml-language-server: $schema=docs/validators.schema.json
# One file for the whole fleet: `baton apply validators.yaml` validates all of it, shows what would change, and only then writes.
version: 1
validators:
  - id: hub-1
    chain:
      kind: cometbft
      chainId: cosmoshub-4
      publicKey: bjmAUf0BvrKRp3EMLyFLZ5PJbkJQ1HLGJcMsQ8rGzTQ=   # from: cometbft show-validator
    holder: amber            # who signs at first; afterwards the lease knows
    nodes:
      - name: amber
        id: i-0a1b2c3d4e5f60718
        principal: arn:aws:sts::123456789012:assumed-role/baton-node-amber/i-0a1b2c3d4e5f60718
        power: true          # EC2 may power it off when nothing else proves that it stopped
        url: http://10.0.1.10:26657
      - name: birch
        id: mi-0123456789abcdef0
        principal: arn:aws:sts::123456789012:assumed-role/baton-node-birch/mi-0123456789abcdef0
        power:               # bare metal, by its own controller; or kind: webhook (docs/fences.md)
          kind: redfish
          url: https://bmc-birch.example.com
          system: 437XR1138R2
          uuid: 38947555-7742-3448-3784-823347823834
          parameter: birch   # the secret is /STACK/power/birch, never here
        url: http://10.0.2.10:26657
    vantages:                # from where the chain is seen; at least two, none of them one of the nodes
      - {name: sentry-1, url: 'http://10.0.3.10:26657'}
      - {name: sentry-2, url: 'http://10.0.4.10:26657'}
    policy:
      mode: approve          # watch | approve | auto
      approvers: ['role/baton-approver']
      quorum: 1
      evidence: [relinquished, stopped, powered-off]
      # drill: {everyDays: 30, window: {from: '03:00', to: '05:00'}}   # UTC; moved there and back by the stack's schedule (DrillsEnabled)
