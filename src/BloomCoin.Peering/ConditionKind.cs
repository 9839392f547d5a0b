namespace BloomCoin.Peering;

/// <summary>The conditions, the most serious first. Silos exchange the numbers, so a number never gets another meaning.</summary>
/// <remarks>docs/conditions.md shows each summary as what has happened, and the remarks as what to do.</remarks>
public enum ConditionKind
{
    /// <summary>The database was deleted or replaced under the running node, which now refuses every write.</summary>
    /// <remarks>Stop the node, and <see href="docs/recovery.md#restore">restore a backup</see>.</remarks>
    // Tests: DeletedFileTests, BackupTests.
    DatabaseDeleted = 0,

    /// <summary>The database does not answer.</summary>
    /// <remarks>Run <c>systemctl start postgresql</c>, or repair the network path to the database.</remarks>
    // Tests: OutageTests, PoolerOutageTests.
    DatabaseUnavailable = 1,

    /// <summary>The store cannot write blocks. The message has the error, which can be of any kind.</summary>
    /// <remarks>
    /// Remove the cause that the message names. If the disk is full, free space (<c>df /var/lib/bloomcoin</c>). If the server is a standby,
    /// point the host's name to the primary.
    /// </remarks>
    // Tests: FullDiskTests.
    DatabaseReadOnly = 2,

    /// <summary>Another database session has locked the row of the chain's tip, or commits wait for a synchronous standby.</summary>
    /// <remarks>Run the <c>SELECT pg_terminate_backend(...)</c> from the message, or start the standby.</remarks>
    // Tests: HeldTipTests.
    TipHeld = 3,

    /// <summary>A query or <c>bloom backup</c> has found that the database is damaged.</summary>
    /// <remarks>
    /// Check the disk, and <see href="docs/recovery.md#restore">restore a backup</see>. A restart ends the condition, but repairs nothing.
    /// </remarks>
    // Tests: DamageTests.
    DatabaseDamaged = 4,

    /// <summary>
    /// The database takes a small write, but one of the node's own calls has kept failing or waiting for 15 s. The message has the
    /// database's error, or the session that holds the lock.
    /// </summary>
    /// <remarks>
    /// Remove the cause, such as a lock, a trigger, a missing right or a short <c>statement_timeout</c>. The condition ends when the call
    /// succeeds, or 80 s after its last attempt.
    /// </remarks>
    // Tests: FailingCallsTests, StoreCallsTests.
    DatabaseFails = 5,

    /// <summary>
    /// The database's answers or its commits have been <see href="docs/operations.md#when-a-part-is-slow">slow</see> for some seconds. The
    /// node goes on, and stores more with each write.
    /// </summary>
    /// <remarks>
    /// Check the database's load and disk, and with PostgreSQL the links to the server and its standby. To accept the delay, raise
    /// <c>Bloom:SlowAfterMs</c>.
    /// </remarks>
    // Tests: SlownessTests, SlowPartsTests, SlowCommitsTests.
    DatabaseSlow = 6,

    /// <summary>The silo's work waits for the processor, which is throttled, shared or too small for the load.</summary>
    /// <remarks>Raise the processor limit of the container, move other work off the machine, or add a gateway.</remarks>
    // Tests: SlownessTests, SlowProcessorTests.
    ProcessorSlow = 7,

    /// <summary>A silo's calls to the silo of the chain are slow, although no silo reports a slow processor.</summary>
    /// <remarks>Check the network between the two silos that the message names, and the load of their machines.</remarks>
    // Tests: SlowPartsTests.
    SiloLinkSlow = 8,

    /// <summary>
    /// The <see href="docs/external-signer.md">agent that holds the silo's key</see> is absent, locked or silent, lacks the key, or gives
    /// wrong answers. A sealer neither seals nor votes meanwhile.
    /// </summary>
    /// <remarks>Unlock the agent, or restart it and add the key, with the commands in the message. The node needs no restart.</remarks>
    // Tests: AgentOutageTests.
    SignerUnavailable = 9,

    /// <summary>
    /// A silo's clock differs from those of its peers, of the other silos or of the database server. A sealer seals nothing while it is
    /// ahead of its trusted peers, or of both the database and the other silos, and for a minute after a jump ahead.
    /// </summary>
    /// <remarks>
    /// Run <c>timedatectl set-ntp true</c> on the machine whose clock is wrong. If a silo has joined with an error of over a minute,
    /// restart it afterwards. If a block with a future date is already final, wait until that date, or revert the block:
    /// <see href="docs/recovery.md#when-too-few-sealers-are-left">repair with <c>--parent</c></see>, naming the previous block.
    /// </remarks>
    // Tests: WrongClockTests, JumpingClockTests, SiloClocksTests, SiloClockTests.
    ClockDiffers = 10,

    /// <summary>
    /// The chain waits for another sealer: a block has been due for ten block times. A chain with
    /// <see href="docs/spec/networks.md#29-miners">nothing to confirm</see> is only idle.
    /// </summary>
    /// <remarks>
    /// Run <c>systemctl start bloomcoin</c> at a named sealer that is down, or connect to that sealer with <c>bloom connect HOST</c>.
    /// </remarks>
    // Tests: SealerFaultTests.
    TooFewSealers = 11,

    /// <summary>The database has lost acknowledged blocks, after a restore or a failover to a lagging standby.</summary>
    /// <remarks>
    /// Check the payments from that time with <c>bloom tx</c>; payments that only this node had are gone. Use
    /// <see href="docs/postgresql.md#run-postgresql-with-a-standby">synchronous replication</see>. The condition stays for a day.
    /// </remarks>
    // Tests: ChainWatchTests.
    BlocksLost = 12,

    /// <summary>
    /// Final blocks were reverted, by a repair with <c>parent</c> or on a <see href="docs/consensus.md#networks-without-votes">network
    /// without votes</see>. Event 2003 has their heights and hashes.
    /// </summary>
    /// <remarks>
    /// Check the payments of those blocks with <c>bloom tx</c>. Without votes, look for failed links between the sealers, and for
    /// <see href="docs/recovery.md#one-key-one-node">a key on two nodes</see>. The condition stays for a day.
    /// </remarks>
    // Tests: ChainWatchTests.
    ConfirmedBlockUndone = 13,

    /// <summary>
    /// A key is in two places: <see href="docs/recovery.md#one-key-one-node">two nodes use one sealer's key</see>. The table
    /// <c>evidence</c> keeps the conflicting votes or blocks.
    /// </summary>
    /// <remarks>
    /// Run <c>systemctl disable --now bloomcoin</c> at one of the two nodes, or <see href="docs/own-network.md#change-the-network">remove
    /// the key</see> if it is misused. The condition stays for a day after the last evidence, or for an hour on a network without votes.
    /// </remarks>
    // Tests: ChainWatchTests, ForgettingTests.
    SealerKeyTwice = 14,

    /// <summary>Other nodes use sealers or a quorum that this node's definition lacks.</summary>
    /// <remarks>Replace the definition with the output of <c>bloom network export</c> from another node. No restart is needed.</remarks>
    // Tests: OutdatedDefinitionTests.
    DefinitionOutdated = 15,

    /// <summary>
    /// A configured peer or seed cannot be reached, or belongs to another network, or a seed's address is never dialled. Or this node keeps
    /// refusing a balancer or a private address, or an operator's ban may keep out a missing node.
    /// </summary>
    /// <remarks>
    /// Correct the address, start the peer, open the firewall, or do what the message says. Test with <c>bloom connect HOST</c>.
    /// </remarks>
    // Tests: PeerConditionsTests, BalancerTests.
    PeerUnreachable = 16,

    /// <summary>
    /// This node's key has missed ten turns, or <see href="docs/spec/fast-blocks.md#3-limits-that-count-blocks">more with fast
    /// blocks</see>, while other sealers continue.
    /// </summary>
    /// <remarks>
    /// Look for events 2042 and 2043 in the log, and check the clock. Check that <c>bloom peers</c> shows the keys of the other sealers.
    /// </remarks>
    // Tests: ChainWatchTests.
    NotSealing = 17,

    /// <summary>The definition came too late: the chain had already reached the height of a change.</summary>
    /// <remarks>
    /// With votes, <see href="docs/recovery.md#when-too-few-sealers-are-left">repair with <c>--parent</c></see>. Without votes, set the
    /// change's <c>height</c> above every node's <c>bloom tip</c>, and copy the file to all nodes. The shorter branch is reverted, so check
    /// its payments with <c>bloom tx</c>. Nodes that are not in <c>Trusted</c> may need <c>bloom unban</c>.
    /// </remarks>
    // Tests: ChangedDefinitionTests.
    DefinitionTooLate = 18,

    /// <summary>
    /// No block has become final for ten block times. Blocks continue ever more slowly, and become final when the votes arrive.
    /// </summary>
    /// <remarks>
    /// Start the sealers that the message asks for, and connect this node to them. Check that all have the same version and definition as
    /// this node.
    /// </remarks>
    // Tests: VotingTests.
    FinalityStalled = 19,

    /// <summary>
    /// Blocks become final without a vote of a sealer that shows no sign of life, so the network tolerates fewer further failures.
    /// </summary>
    /// <remarks>Start that sealer, or connect it to the others.</remarks>
    // Tests: VotingTests.
    SealerNotVoting = 20,

    /// <summary>
    /// This node's sealer neither seals nor votes. It may have forgotten what it has signed, is new to its database, does not begin a new
    /// chain, or was paused for a duplicate key.
    /// </summary>
    /// <remarks>
    /// One of several sealers usually goes on by itself. Before you run <c>bloom lost</c> or <c>bloom resume</c>, read about
    /// <see href="docs/recovery.md#when-a-sealer-is-restored">restored sealers</see>,
    /// <see href="docs/recovery.md#an-empty-store">empty stores</see> or <see href="docs/recovery.md#one-key-one-node">duplicate
    /// keys</see>.
    /// </remarks>
    // Tests: ForgettingTests, OnlySealerTests.
    SealerWaits = 21,

    /// <summary>A quorum has committed a block that contradicts this node's final block.</summary>
    /// <remarks>
    /// If the message says "Finality is broken", **stop delivering goods**. Find the sealer that was restored, ran twice or had its key
    /// stolen, then <see href="docs/recovery.md#when-too-few-sealers-are-left">repair with <c>--parent</c></see>. If the message says
    /// that the keys are retired, destroy all copies of those keys; that warning stays for a day.
    /// </remarks>
    // Tests: ForgettingTests.
    FinalityContradicted = 22,

    /// <summary>
    /// The chain has stalled after a failed handover or a late definition, or the node lacks the block that <c>parent</c> names.
    /// </summary>
    /// <remarks>
    /// Start the former sealers with the new definition. If they are lost,
    /// <see href="docs/recovery.md#when-too-few-sealers-are-left">repair with <c>--parent</c></see>. For a missing block, connect to a
    /// node that has the block.
    /// </remarks>
    // Tests: HandoverTests.
    ParentNeeded = 23,

    /// <summary>
    /// The node cannot use its changed file and keeps its earlier definition, or an amendment overrides a part of the file.
    /// </summary>
    /// <remarks>
    /// Correct the file, or replace it with the output of <c>bloom network export</c>. Once sealers have voted under an entry of
    /// <c>changes</c>, moving that entry needs <see href="docs/spec/finality.md#5-parent"><c>parent</c></see>.
    /// </remarks>
    // Tests: HandoverTests.
    DefinitionRefused = 24,

    /// <summary>
    /// Rival blocks split the votes again and again, so payments take longer. The message names the key that has sealed them. That is no
    /// evidence, because a distant or overloaded sealer causes splits too.
    /// </summary>
    /// <remarks>Ask that sealer's operator to run <c>bloom status</c>, and to check its links and its load.</remarks>
    // Tests: RoundTests, FaultySealerTests.
    VotesSplit = 25,

    /// <summary>
    /// With <see href="docs/consensus.md#fast-blocks">fast blocks</see>, the chain can reach its greatest height within a year.
    /// </summary>
    /// <remarks>Create a new network, and give it the balances with <c>--allocate</c>.</remarks>
    // Tests: MinerLoopTests.
    HeightsRunOut = 26,

    /// <summary>
    /// Blocks become final before the votes of a sealer that runs. A node cannot tell a slow sealer from one that withholds its votes.
    /// </summary>
    /// <remarks>Run <c>bloom status</c> at that sealer, which names a slow disk, a wrong clock or a pause.</remarks>
    // Tests: VotingTests, FairTurnTests.
    SealerLate = 27,

    /// <summary>The disk is slow: eight votes in a row took so long to store that this sealer comes late.</summary>
    /// <remarks>
    /// Check the database's disk and what else uses it. With PostgreSQL, check the links to the server and its standby too.
    /// </remarks>
    // Tests: VotingTests, FairTurnTests.
    DiskSlow = 28,

    /// <summary>
    /// A key of the network keeps announcing payments that it does not deliver. The key uses up only
    /// <see href="docs/spec/members.md#33-one-key-one-share">its own share</see>, but it can delay a payment by a few seconds.
    /// </summary>
    /// <remarks>
    /// Ask the key's operator to run <c>bloom status</c>. If the node is not merely overloaded,
    /// <see href="docs/own-network.md#change-the-network">remove the key</see>. The condition ends a few minutes after its cause.
    /// </remarks>
    // Tests: UndeliveredCountsTests, HoardingKeyTests.
    PaymentsWithheld = 29,

    /// <summary>The network is private, and this node has no key, is no member, is refused, or cannot offer TLS.</summary>
    /// <remarks>
    /// Send the key in the message to the sealers' operators, who <see href="docs/own-network.md#a-private-network">add it as a
    /// member</see>.
    /// </remarks>
    // Tests: PrivateNetworkTests.
    NotAdmitted = 30,

    /// <summary>
    /// Two running nodes have one node ID, because one runs on a snapshot, a machine image or another physical copy of the other's data.
    /// </summary>
    /// <remarks>
    /// Stop the copy, run <c>bloomcoin --mark-restored</c> there, and start it again. Then run <c>bloom forget ID</c> at the sealer and its
    /// standby, which otherwise expect two answers for a week.
    /// </remarks>
    // Tests: KnownNodesTests, KnownNodesTrialTests.
    NodeIdTwice = 31,

    /// <summary>
    /// The sealer's <see href="docs/recovery.md#known-nodes">list of known nodes</see> is full, so after a restore the sealer may not wait
    /// for a node that has final payments.
    /// </summary>
    /// <remarks>
    /// Look at <c>bloom nodes</c>, and drop the nodes that are gone with <c>bloom forget</c>. If all are connected, let strangers connect
    /// to another node, or run three sealers.
    /// </remarks>
    // Tests: KnownNodesTests, KnownNodesTrialTests.
    KnownNodesFull = 32,

    /// <summary>
    /// Another sealer has voted for five minutes without a connection to this sealer. The
    /// <see href="docs/consensus.md#beside-a-byzantine-sealer">guarantee beside a Byzantine sealer</see> needs that connection.
    /// </summary>
    /// <remarks>Open the port for peers at one of the two, and name its address in the other's <c>Bloom:Gateway:Connect</c>.</remarks>
    // Tests: AttendanceTests.
    SealerNotConnected = 35,

    /// <summary>The compute silos have had different sealer's keys for 15 minutes. The delay allows a rollout to change the key.</summary>
    /// <remarks>Give all compute silos the same <c>Bloom:Mining</c> settings, and restart the named silos.</remarks>
    // Tests: SealerKeyRolloutTests.
    SiloKeysDiffer = 40,

    /// <summary>The cluster has had no gateway for 30 s.</summary>
    /// <remarks>
    /// Start a gateway. On Kubernetes, run <c>kubectl --context CONTEXT --namespace bloomcoin scale deployment/gateway --replicas 1</c>,
    /// because the autoscaler does not scale up from 0.
    /// </remarks>
    // Tests: NoGatewayTests.
    NoGateway = 41,

    /// <summary>
    /// The silos have differed in a <see href="docs/configuration.md#settings-that-silos-share">shared setting</see> for 15 minutes. Event
    /// 2191 reports the difference at once.
    /// </summary>
    /// <remarks>Give all silos the same value, and restart the silos that you changed.</remarks>
    // Tests: MismatchedSilosTests.
    SiloSettingsDiffer = 45,

    /// <summary>
    /// A setting is <see href="docs/configuration.md#settings-in-a-wrong-place">in a wrong place</see>, so the silo runs without it.
    /// </summary>
    /// <remarks>Move the setting to the place that the message names, or delete it. Then restart the silo.</remarks>
    // Tests: MisplacedSettingsTests.
    SiloSettingMisplaced = 46,

    /// <summary>
    /// The database can lose final payments, or will stop working: see <see href="docs/conditions.md#database-at-risk">what the silos
    /// check</see>.
    /// </summary>
    /// <remarks>Make the change that the message names. The silos check once a minute.</remarks>
    // Tests: ServerSettingsTests.
    DatabaseAtRisk = 50,

    /// <summary>The silo's certificate or its CA has expired, or expires within 30 days and is in the last quarter of its life.</summary>
    /// <remarks>
    /// <see href="docs/security.md#renew-certificates-change-the-ca">Renew it</see>. After the date, no silo can join: stop all silos whose
    /// certificates have expired before you start any.
    /// </remarks>
    // Tests: CertificateWatchTests.
    CertificateExpiring = 51,

    /// <summary>
    /// A gateway has used up its bandwidth, its memory for unsent messages or its budget for announcements. Untrusted peers wait; sealers
    /// do not.
    /// </summary>
    /// <remarks>
    /// <see href="docs/operations.md#how-many-gateways">Add a gateway</see>, or raise <c>Bloom:Gateway:BandwidthLimit</c> if the link has
    /// capacity.
    /// </remarks>
    // Tests: SaturationTests.
    GatewaySaturated = 60,

    /// <summary>Payments arrive faster than the node checks them, or more payments wait than two blocks can hold.</summary>
    /// <remarks>Submit fewer payments, or give the node more cores and a faster disk. Retry a payment that gets 503.</remarks>
    // Tests: SubmitQueueTests.
    MempoolSaturated = 61,

    /// <summary>A configured peer or another sealer answers slowly, although no part of this node is slow.</summary>
    /// <remarks>Check the link to that peer, and ask its operator to run <c>bloom status</c>.</remarks>
    // Tests: SlowPartsTests.
    PeerSlow = 62,

    /// <summary>
    /// The silo has a key, but neither seals nor votes, because the key is no sealer's, or because <c>Bloom:Mining:Enabled</c> is false.
    /// </summary>
    /// <remarks>
    /// Name a sealer's key in <c>Bloom:Mining:KeyFile</c>, and remove <c>Bloom:Mining:Enabled</c>. On a standby, remove both settings. Then
    /// restart the silo. With the key of a future sealer, the condition ends when the network adopts that key.
    /// </remarks>
    // Tests: IneffectiveSettingsTests, SealerStatusTests.
    SealingDisabled = 70,
}

/// <summary>What follows from a condition.</summary>
public static class ConditionKinds
{
    /// <summary>
    /// Returns whether a silo cannot serve peers and requests meanwhile, so that it is not ready. With the other conditions it works, with
    /// a limitation.
    /// </summary>
    public static bool PreventsWork(this ConditionKind kind) => kind <= ConditionKind.TipHeld;

    /// <summary>Returns whether a condition only delays the node, and can come and go with the load.</summary>
    public static bool IsSlowness(this ConditionKind kind) => kind
        is ConditionKind.DatabaseSlow or ConditionKind.ProcessorSlow or ConditionKind.SiloLinkSlow or ConditionKind.DiskSlow
        or ConditionKind.PeerSlow or ConditionKind.SealerLate or ConditionKind.VotesSplit or ConditionKind.GatewaySaturated
        or ConditionKind.MempoolSaturated;

    /// <summary>
    /// Returns whether a condition concerns the whole node, whichever silo has noticed it. The others concern the silo and its machine.
    /// </summary>
    public static bool ConcernsNode(this ConditionKind kind) => kind
        is ConditionKind.TooFewSealers or ConditionKind.BlocksLost or ConditionKind.ConfirmedBlockUndone or ConditionKind.SealerKeyTwice
        or ConditionKind.NotSealing or ConditionKind.DefinitionTooLate or ConditionKind.FinalityStalled or ConditionKind.SealerNotVoting
        or ConditionKind.SealerWaits or ConditionKind.FinalityContradicted or ConditionKind.ParentNeeded or ConditionKind.VotesSplit
        or ConditionKind.HeightsRunOut or ConditionKind.SealerLate or ConditionKind.DiskSlow or ConditionKind.PaymentsWithheld
        or ConditionKind.NodeIdTwice or ConditionKind.KnownNodesFull or ConditionKind.SealerNotConnected
        or ConditionKind.NotAdmitted or ConditionKind.SiloKeysDiffer or ConditionKind.SiloSettingsDiffer or ConditionKind.NoGateway
        or ConditionKind.MempoolSaturated;
}
