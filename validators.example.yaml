# yaml-language-server: $schema=docs/validators.schema.json
# One file describes the whole fleet. docs/reference/validators.md lists every field.
# `baton apply validators.yaml` validates it and shows the changes before it writes.
version: 1
validators:
  - id: hub-1
    chain:
      kind: cometbft
      chainId: cosmoshub-4
      publicKey: bjmAUf0BvrKRp3EMLyFLZ5PJbkJQ1HLGJcMsQ8rGzTQ=   # printed by: cometbft show-validator
    holder: amber            # the node that signs today; Baton reads this only until the validator is enrolled
    nodes:                   # machines that could sign; `baton node add` writes each principal
      - name: amber
        id: i-0a1b2c3d4e5f60718
        principal: arn:aws:sts::123456789012:assumed-role/baton-node-amber/i-0a1b2c3d4e5f60718
        power: true          # Baton may stop this EC2 instance to fence it
        url: http://10.0.1.10:26657
      - name: birch
        id: mi-0123456789abcdef0
        principal: arn:aws:sts::123456789012:assumed-role/baton-node-birch/mi-0123456789abcdef0
        power:               # bare metal: a Redfish controller or a webhook (docs/operations/machines.md#power-switches)
          kind: redfish
          url: https://bmc-birch.example.com
          system: 437XR1138R2
          uuid: 38947555-7742-3448-3784-823347823834
          parameter: birch   # names the SSM parameter /STACK/power/birch, which holds the secret
        url: http://10.0.2.10:26657
    vantages:                # two RPC endpoints that observe the chain, or better three, independent of the nodes above
      - {name: public, url: 'https://cosmos-rpc.example.com'}
      - name: provider       # a private address needs the stack parameter VantageSubnetIds
        url: https://cosmos.provider.example.net
        # auth: {headers: {x-api-key: {env: RPC_KEY, parameter: provider}}}   # for baton watch, and /STACK/vantage/provider
    policy:
      mode: approve          # approve: each failover waits for approval. auto: none does. watch: Baton only alerts
      approvers: ['role/baton-approver']   # if you work alone, see docs/guides/people.md
      quorum: 1              # approvals needed
      evidence: [relinquished, stopped, powered-off]   # what proves that the old node cannot sign
      onControlPlaneLoss: hold   # keep signing while AWS is down; the same value goes into each guard's file
      powerOn: true          # start a machine again after Baton has cut its power
      # drill: {everyDays: 30, window: {from: '03:00', to: '05:00'}}   # UTC; needs the stack parameter DrillsEnabled
  # Without nodes, Baton only monitors a validator. Add holder and nodes to protect it.
  - id: osmosis-1
    chain:
      kind: cometbft
      chainId: osmosis-1
      publicKey: YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=
    vantages:
      - {name: public, url: 'https://osmosis-rpc.example.com'}
    # health: {mute: [NearSetEdge]}   # shown, but sends no alert
