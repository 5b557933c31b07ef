# Every field that the release knows, and every chain.
version: 1
groups:
  on-call: [user/robin, user/sam]
validators:
  - id: hub-1
    chain: { kind: cometbft, chainId: cosmoshub-4, publicKey: bjmAUf0BvrKRp3EMLyFLZ5PJbkJQ1HLGJcMsQ8rGzTQ= }
    custody: release
    holder: amber
    nodes:
      - name: amber
        id: i-0a11ce0000000001
        principal: arn:aws:sts::123456789012:assumed-role/validator-node/i-0a11ce0000000001
        power: true
        url: http://10.0.1.10:26657
        account: '123456789012'
        region: eu-west-1
        priority: 10
        labels: { site: dub }
        capacity: 20
      - name: birch
        id: mi-0b0b0000000000002
        principal: arn:aws:sts::123456789012:assumed-role/hybrid-node/mi-0b0b0000000000002
        power:
          kind: redfish
          url: https://bmc-birch.example.com
          system: 437XR1138R2
          uuid: 38947555-7742-3448-3784-823347823834
          parameter: birch
          fingerprint: '00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff'
          allowPrivate: true
      - name: cedar
        id: mi-0ceda000000000003
        principal: arn:aws:sts::123456789012:assumed-role/hybrid-node/mi-0ceda000000000003
        power:
          kind: webhook
          url: https://power.example.com/off
          parameter: cedar
          fingerprint: 'ffeeddccbbaa99887766554433221100ffeeddccbbaa99887766554433221100'
          allowPrivate: false
    vantages:
      - { name: sentry-1, url: 'http://10.0.3.10:26657' }
      - { name: sentry-2, url: 'http://10.0.4.10:26657' }
      - name: provider
        url: https://provider.example.com
        timeoutMs: 3000
        auth:
          headers: { x-api-key: { env: RPC_KEY, parameter: provider-key } }
          basic: { env: RPC_LOGIN, parameter: provider-login }
          query: { token: { env: RPC_TOKEN, parameter: provider-token } }
          path: { env: RPC_PATH, parameter: provider-path }
    health: { mute: [NearSetEdge], governance: false }
    policy:
      mode: auto
      approvers: [role/validator-approver, user/alex, group/on-call]
      quorum: 2
      approvalMs: 600000
      evidence: [relinquished, stopped, powered-off, lapsed, attested]
      assumptions:
        lapsed: The clocks of our nodes run within 5 %, and no machine is resumed from a snapshot.
        attested: Whoever attests has cut the power and has seen the machine dark.
        slack: Whoever administers our workspace may attest as well.
      onControlPlaneLoss: stop
      powerOn: true
      maxPerDay: 4
      maxLag: 6
      watermarkMargin: 3
      haltAfterMs: 70000
      minDiskFreeBytes: 2000000000
      drill: { everyDays: 30, window: { from: '23:00', to: '02:00' } }
      verdict: { failing: 4, window: 5, healthy: 4, vantages: 2 }
    timing:
      probeMs: 4000
      pollMs: 2500
      movingPollMs: 250
      readTimeoutMs: 1500
      stopMs: 4000
      marginMs: 2500
      leaseMs: 20000
      promiseMs: 16000
      drift: 0.04
      fencePollMs: 300
      softFenceMs: 2500
      powerOffAfterMs: 11000
      fenceDeadlineMs: 130000
      verifyDeadlineMs: 140000
      quietWaitMs: 500000
      quarantineMs: 2000
      coolDownMs: 700000
  - id: hub-2
    chain: { kind: cometbft, chainId: osmosis-1, publicKey: 11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo= }
    custody: gate
    kmsKey: arn:aws:kms:eu-central-1:123456789012:key/11111111-2222-3333-4444-555555555555
    holder: amber
    nodes: &nodes
      - { name: amber, id: i-0a11ce0000000001, principal: 'arn:aws:sts::123456789012:assumed-role/node/i-0a11ce0000000001' }
      - { name: birch, id: i-0b0b000000000002, principal: 'arn:aws:sts::123456789012:assumed-role/node/i-0b0b000000000002' }
    vantages: &vantages
      - { name: east, url: 'https://east.example.com' }
      - { name: west, url: 'https://west.example.com' }
    policy: &policy { approvers: [role/validator-approver] }
  - id: beacon
    chain:
      kind: ethereum
      mode: signer
      publicKeys: ['0x9612d7a727c9d0a22e185a1c768478dfe919cada9266988cb32359c11f2b7b27f4ae4040902382ae2910c15e2b420d07']
      genesisValidatorsRoot: '0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95'
      slotsPerEpoch: 16
    holder: birch
    nodes: *nodes
    vantages: *vantages
    policy: *policy
  - id: pool
    chain: { kind: near, chainId: testnet, accountId: pool.example.near }
    holder: amber
    nodes: *nodes
    vantages: *vantages
    policy: *policy
  - id: dot
    chain:
      kind: polkadot
      genesisHash: '0x91b171bb158e2d3848fa23a9f1c25182fb8e20313b2c1eb49219da7a70ce90c3'
      stash: '0x1111111111111111111111111111111111111111111111111111111111111111'
      mode: insert-key
      patience: 9
    holder: amber
    nodes: *nodes
    vantages: *vantages
    policy: *policy
  - id: sol
    chain:
      kind: solana
      genesisHash: 5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d
      voteAccount: Vote111111111111111111111111111111111111111
      identity: Stake11111111111111111111111111111111111111
      minBalanceLamports: 500000000
    holder: amber
    nodes: *nodes
    vantages: *vantages
    policy: *policy
  - id: monitored
    chain: { kind: cometbft, chainId: juno-1, publicKey: YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4= }
    vantages: *vantages
  - id: daemon
    chain: { kind: systemd, progressPath: /progress, progressPointer: /lastSigned, headPath: /head, headPointer: /height }
    holder: amber
    nodes: *nodes
    vantages: *vantages
    policy: *policy
  - id: by-address
    chain: { kind: cometbft, chainId: akashnet-2, address: 00112233445566778899AABBCCDDEEFF00112233 }
    vantages: *vantages
  - id: rented
    chain: { kind: near, chainId: testnet, accountId: rented.example.near }
    holder: dune
    nodes:
      - name: dune
        id: mi-0d00e000000000004
        principal: arn:aws:sts::123456789012:assumed-role/hybrid-node/mi-0d00e000000000004
        power: { kind: ovh, endpoint: ovh-eu, server: ns1234567.ip-203-0-113.eu, parameter: ovh }
      - name: elm
        id: mi-0e100000000000005
        principal: arn:aws:sts::123456789012:assumed-role/hybrid-node/mi-0e100000000000005
        power: { kind: latitude, server: sv_W6Q2D9lGqKLpr, parameter: latitude }
      - name: fir
        id: mi-0f100000000000006
        principal: arn:aws:sts::123456789012:assumed-role/hybrid-node/mi-0f100000000000006
        power: { kind: hetzner-robot, server: 1234567, parameter: hetzner }
    vantages: *vantages
    policy: *policy
