using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Control;

/// <summary>
/// Represents the controller core: the state machine over the metadata log, and the operations that decide which records to append to it.
/// Pure and single-threaded: the shell owns it, passes in the time, and appends the records.
/// </summary>
/// <remarks>
/// <para>An operation returns records and a response, and changes no replicated state. The shell appends the records and replays them here
/// immediately, so that the next operation sees their effect. When they are committed, the shell calls <see cref="Commit"/> and sends the
/// response. <see cref="Deactivate"/> reverts the state to the last committed batch when leadership is lost; records of the next leader are
/// then replayed through the same methods.</para>
/// <para>Operations may be called only while <see cref="IsActive"/> is true. The authorization to send a request at all belongs to the
/// shell.</para>
/// </remarks>
public sealed class Controller
{
    private readonly ControllerState state;
    private readonly MetadataQuorum quorum;
    private readonly BrokerHeartbeats heartbeats;
    private readonly FailureDetector failures;
    private readonly HandOverControl handOvers;
    private readonly ConfigControl configs;
    private readonly AlterConfigsControl alterConfigs;
    private readonly FeatureControl features;
    private readonly ClusterControl cluster;
    private readonly HeartbeatControl heartbeatControl;
    private readonly TopicCreation topicCreation;
    private readonly TopicDeletion topicDeletion;
    private readonly PartitionCreation partitionCreation;
    private readonly AlterPartitionControl alterPartition;
    private readonly ElectionControl elections;
    private readonly ReassignmentControl reassignments;
    private readonly DirectoryControl directories;
    private readonly ProducerIdControl producerIds;
    private readonly ClientQuotaControl clientQuotas;
    private readonly AclControl acls;
    private readonly ScramControl scram;
    private readonly DelegationTokenControl tokens;
    private readonly PeriodicTaskRunner tasks;

    /// <summary>Initializes an inactive controller with an empty state.</summary>
    public Controller(ControllerOptions options)
    {
        state = new ControllerState(options.DelegationTokens?.Secrets);
        quorum = new MetadataQuorum(options.QuorumNodeIds);
        heartbeats = new BrokerHeartbeats(options.SessionTimeoutMs, options.LocalBroker);
        configs = new ConfigControl(options, state, quorum);
        failures = new FailureDetector(options, state, quorum, heartbeats, configs);
        var policies = new PolicyControl(options, state);
        alterConfigs = new AlterConfigsControl(state, configs, policies);
        features = new FeatureControl(options, state, quorum, configs);
        var partitions = new PartitionControl(state, configs);
        cluster = new ClusterControl(options, state, quorum, heartbeats, partitions);
        handOvers = new HandOverControl(state, heartbeats);
        var demotions = new DemotionControl(options, state, quorum, heartbeats, handOvers, configs, partitions);
        heartbeatControl = new HeartbeatControl(state, cluster, heartbeats, failures, demotions, handOvers, partitions);
        var assignment = new PartitionAssignment(state, partitions, new ReplicaPlacer(state, heartbeats, options.Random));
        topicCreation = new TopicCreation(options, state, configs, assignment, policies);
        topicDeletion = new TopicDeletion(options, state);
        partitionCreation = new PartitionCreation(state, assignment, policies);
        alterPartition = new AlterPartitionControl(state, cluster, configs, partitions);
        elections = new ElectionControl(state, partitions);
        reassignments = new ReassignmentControl(state, configs, partitions, assignment, policies);
        directories = new DirectoryControl(state, cluster, partitions);
        producerIds = new ProducerIdControl(state, cluster);
        clientQuotas = new ClientQuotaControl(state);
        acls = new AclControl(options, state);
        scram = new ScramControl(state);
        tokens = new DelegationTokenControl(options, state);
        tasks = new PeriodicTaskRunner(options, state, quorum, heartbeats, failures, demotions, handOvers, partitions, elections);
    }

    /// <summary>Gets whether this controller leads the quorum.</summary>
    public bool IsActive { get; private set; }

    /// <summary>
    /// Gets the metadata at the end of the log, uncommitted records included. Brokers see committed records only
    /// (<see cref="MetadataDelta"/>).
    /// </summary>
    public MetadataImage Image => state.Image;

    /// <summary>Gets the offset of the last replayed record; -1 before the first.</summary>
    public long LastOffset => state.LastOffset;

    /// <summary>Gets the offset of the last record whose batch is committed; -1 before the first.</summary>
    public long CommittedOffset => state.CommittedOffset;

    /// <summary>Gets the number of batches that were replayed and are not committed.</summary>
    public int UncommittedBatches => state.UncommittedBatches;

    /// <summary>Gets whether a metadata transaction is open.</summary>
    public bool InTransaction => state.TransactionStart >= 0;

    /// <summary>Gets or sets the quorum's <c>kraft.version</c>. The shell sets it: raft keeps the version in its control records.</summary>
    public short KRaftVersion
    {
        get => quorum.KRaftVersion;
        set => quorum.KRaftVersion = value;
    }

    /// <summary>Gets or sets the node ids of the quorum's voters. The shell sets them when the voters change.</summary>
    public ImmutableArray<int> QuorumNodeIds
    {
        get => quorum.NodeIds;
        set => quorum.NodeIds = value;
    }

    /// <summary>
    /// Gets the time at which <see cref="Tick"/> is due, in milliseconds of the context's clock; <see cref="long.MaxValue"/> while
    /// inactive.
    /// </summary>
    public long NextDeadlineMs => IsActive ? tasks.NextDeadlineMs : long.MaxValue;

    internal ControllerState State => state;

    /// <summary>
    /// Activates the controller after it has become the quorum's leader and has replayed the whole log. Returns the records to append
    /// first: the bootstrap records for an empty log, the abort of a metadata transaction that the previous controller left open, or none.
    /// </summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="nextOffset">The offset of the next appended record. It follows raft's control records of the new epoch.</param>
    /// <param name="bootstrap">The records of the first checkpoint (<see cref="BootstrapMetadata"/>). Ignored unless the log is
    /// empty.</param>
    /// <param name="previousController">The node id of the previous active controller if that was another node; -1 if unknown.</param>
    /// <exception cref="MetadataReplayException">The log cannot be continued.</exception>
    public ControllerResult<string> Activate(
        long nowMs,
        long nextOffset,
        IReadOnlyList<MetadataRecord> bootstrap,
        int previousController = -1
    )
    {
        Invariant.That(!IsActive);
        Invariant.That(nextOffset > state.LastOffset);
        ControllerResult<string> result = Activation.Records(state, configs, bootstrap);
        IsActive = true;
        // A demoted controller has probably resigned, and is slow and not gone.
        if (state.Demotions.All.Any(each => each.Broker == previousController))
            previousController = -1;
        heartbeats.Activate(state.Cluster, nowMs, previousController);
        failures.Activate(nowMs, previousController);
        tasks.Start(nowMs);
        return result;
    }

    /// <summary>Deactivates the controller after it has lost leadership, and reverts its state to the last committed batch.</summary>
    public void Deactivate()
    {
        IsActive = false;
        heartbeats.Clear();
        state.Revert();
    }

    /// <summary>Replays a batch of one record.</summary>
    /// <exception cref="MetadataReplayException">The record is unknown or does not fit the state.</exception>
    public void Replay(MetadataRecord record, long offset) => ReplayBatch([record], offset);

    /// <summary>Replays a batch whose records have consecutive offsets. Replay is the only way in which replicated state changes.</summary>
    /// <exception cref="MetadataReplayException">A record is unknown or does not fit the state.</exception>
    public void ReplayBatch(IReadOnlyList<MetadataRecord> records, long baseOffset)
    {
        if (records.Count == 0)
            return;
        for (int i = 0; i < records.Count; i++)
            state.Replay(records[i], baseOffset + i);

        // After the whole batch: a failed replay is reverted, and reverting does not restore sessions.
        foreach (MetadataRecord record in records)
        {
            if (record.Message is UnregisterBrokerRecord gone)
                heartbeats.Remove(gone.BrokerId);
        }

        state.EndBatch();
    }

    /// <summary>Reverts the state to the end of an earlier batch, after a failed replay or append.</summary>
    /// <param name="lastOffset"><see cref="LastOffset"/> as of the end of that batch.</param>
    public void RevertTo(long lastOffset)
    {
        state.RevertTo(lastOffset);
        heartbeats.Reverted(state.Cluster);
    }

    /// <summary>Marks all batches up to and including <paramref name="offset"/> as committed.</summary>
    public void Commit(long offset) => state.Commit(offset);

    /// <summary>Replaces the whole state by a snapshot. Allowed only while inactive.</summary>
    /// <param name="records">The snapshot's records without raft's control records.</param>
    /// <param name="lastContainedOffset">The offset of the last record that the snapshot covers.</param>
    /// <exception cref="MetadataReplayException">A record is unknown or does not fit the state.</exception>
    public void LoadSnapshot(IEnumerable<MetadataRecord> records, long lastContainedOffset)
    {
        Invariant.That(!IsActive);
        state.LoadSnapshot(records, lastContainedOffset);
    }

    /// <summary>
    /// Runs the first periodic task that is due. Call again after replaying its records while <see cref="NextDeadlineMs"/> is in the past.
    /// </summary>
    public ControllerResult<PeriodicTask> Tick(long nowMs)
    {
        Invariant.That(IsActive);
        return tasks.Tick(nowMs);
    }

    /// <inheritdoc cref="ClusterControl.Register"/>
    public ControllerResult<BrokerRegistrationResponse> RegisterBroker(ControllerContext context, BrokerRegistrationRequest request) =>
        Handle(() => cluster.Register(context, request));

    /// <inheritdoc cref="HeartbeatControl.Heartbeat"/>
    public ControllerResult<BrokerHeartbeatResponse> BrokerHeartbeat(ControllerContext context, BrokerHeartbeatRequest request) =>
        Handle(() => heartbeatControl.Heartbeat(context, request));

    /// <summary>
    /// Called when the connection on which a broker has sent its heartbeats was closed. If the broker does not come back soon, it is fenced
    /// before its session timeout.
    /// </summary>
    public void BrokerDisconnected(int broker, long nowMs)
    {
        if (IsActive)
            heartbeats.Disconnected(broker, nowMs);
    }

    /// <summary>
    /// Returns the registration of a broker that seems to be gone, if a refused connection to it would count as a crash; otherwise null.
    /// </summary>
    public BrokerRegistration? FindSuspect(int broker) =>
        IsActive && state.Cluster.Broker(broker) is { } registration && failures.MayHaveCrashed(registration) ? registration : null;

    /// <summary>Called when the host of a broker that <see cref="FindSuspect"/> has returned has refused a connection.</summary>
    public void BrokerRefused(BrokerRegistration broker, long nowMs)
    {
        if (IsActive)
            failures.Refused(broker, nowMs);
    }

    /// <summary>
    /// Returns whether records replace a leader whose followers have yet to catch up (docs/design/replication.md#hand-over). The shell then
    /// drops them, and repeats their operation a moment later.
    /// </summary>
    public bool HoldsBack(IReadOnlyList<MetadataRecord> records, long nowMs) => handOvers.HoldsBack(records, nowMs);

    /// <inheritdoc cref="BrokerHeartbeats.CutOffSinceMs"/>
    public long? CutOffSinceMs(int broker, long nowMs) =>
        state.Cluster.Broker(broker) is { } registration ? heartbeats.CutOffSinceMs(registration, nowMs) : null;

    /// <inheritdoc cref="ClusterControl.Unregister"/>
    public ControllerResult<UnregisterBrokerResponse> UnregisterBroker(ControllerContext context, UnregisterBrokerRequest request) =>
        HandleBounded(() => cluster.Unregister(context, request));

    /// <inheritdoc cref="ClusterControl.RegisterController"/>
    public ControllerResult<ControllerRegistrationResponse> RegisterController(ControllerRegistrationRequest request) =>
        Handle(() => cluster.RegisterController(request));

    /// <inheritdoc cref="ClusterControl.UnregisterController"/>
    public ControllerResult<UnregisterControllerResponse> UnregisterController(UnregisterControllerRequest request) =>
        Handle(() => cluster.UnregisterController(request));

    /// <inheritdoc cref="TopicCreation.Create(ControllerContext, CreateTopicsRequest)"/>
    public ControllerResult<CreateTopicsResponse> CreateTopics(ControllerContext context, CreateTopicsRequest request) =>
        Handle(() => topicCreation.Create(context, request));

    /// <inheritdoc cref="TopicDeletion.Delete"/>
    public ControllerResult<DeleteTopicsResponse> DeleteTopics(ControllerContext context, DeleteTopicsRequest request) =>
        HandleBounded(() => topicDeletion.Delete(context, request));

    /// <inheritdoc cref="PartitionCreation.Create(ControllerContext, CreatePartitionsRequest)"/>
    public ControllerResult<CreatePartitionsResponse> CreatePartitions(ControllerContext context, CreatePartitionsRequest request) =>
        Handle(() => partitionCreation.Create(context, request));

    /// <inheritdoc cref="AlterPartitionControl.Alter(ControllerContext, AlterPartitionRequest)"/>
    public ControllerResult<AlterPartitionResponse> AlterPartition(ControllerContext context, AlterPartitionRequest request) =>
        Handle(() => alterPartition.Alter(context, request));

    /// <inheritdoc cref="ElectionControl.Elect(ElectLeadersRequest)"/>
    public ControllerResult<ElectLeadersResponse> ElectLeaders(ElectLeadersRequest request) =>
        HandleBounded(() => elections.Elect(request));

    /// <inheritdoc cref="ReassignmentControl.Alter(AlterPartitionReassignmentsRequest)"/>
    public ControllerResult<AlterPartitionReassignmentsResponse> AlterPartitionReassignments(AlterPartitionReassignmentsRequest request) =>
        HandleBounded(() => reassignments.Alter(request));

    /// <inheritdoc cref="ReassignmentControl.List"/>
    public ListPartitionReassignmentsResponse ListPartitionReassignments(ListPartitionReassignmentsRequest request) =>
        reassignments.List(request);

    /// <inheritdoc cref="DirectoryControl.Assign(AssignReplicasToDirsRequest)"/>
    public ControllerResult<AssignReplicasToDirsResponse> AssignReplicasToDirs(AssignReplicasToDirsRequest request) =>
        Handle(() => directories.Assign(request));

    /// <inheritdoc cref="AlterConfigsControl.Alter"/>
    public ControllerResult<IReadOnlyList<ApiError>> AlterConfigs(
        IReadOnlyList<ResourceChanges> asked,
        bool validateOnly,
        bool isByNode = false
    ) => Handle(() => alterConfigs.Alter(asked, validateOnly, isByNode));

    /// <inheritdoc cref="AlterConfigsControl.Replace"/>
    public ControllerResult<IReadOnlyList<ApiError>> ReplaceConfigs(IReadOnlyList<ResourceChanges> asked, bool validateOnly) =>
        Handle(() => alterConfigs.Replace(asked, validateOnly));

    /// <inheritdoc cref="FeatureControl.Update(ControllerContext, UpdateFeaturesRequest)"/>
    public ControllerResult<UpdateFeaturesResponse> UpdateFeatures(ControllerContext context, UpdateFeaturesRequest request) =>
        Handle(() => features.Update(context, request));

    /// <inheritdoc cref="ProducerIdControl.Allocate"/>
    public ControllerResult<AllocateProducerIdsResponse> AllocateProducerIds(AllocateProducerIdsRequest request) =>
        Handle(() => producerIds.Allocate(request));

    /// <inheritdoc cref="ClientQuotaControl.Alter(AlterClientQuotasRequest)"/>
    public ControllerResult<AlterClientQuotasResponse> AlterClientQuotas(AlterClientQuotasRequest request) =>
        HandleBounded(() => clientQuotas.Alter(request));

    /// <inheritdoc cref="AclControl.Create"/>
    public ControllerResult<CreateAclsResponse> CreateAcls(CreateAclsRequest request) => HandleBounded(() => acls.Create(request));

    /// <inheritdoc cref="AclControl.Delete"/>
    public ControllerResult<DeleteAclsResponse> DeleteAcls(DeleteAclsRequest request) => HandleBounded(() => acls.Delete(request));

    /// <inheritdoc cref="ScramControl.Alter"/>
    public ControllerResult<AlterUserScramCredentialsResponse> AlterUserScramCredentials(AlterUserScramCredentialsRequest request) =>
        HandleBounded(() => scram.Alter(request));

    /// <inheritdoc cref="DelegationTokenControl.Create"/>
    public ControllerResult<CreateDelegationTokenResponse> CreateDelegationToken(
        ControllerContext context,
        CreateDelegationTokenRequest request
    ) => Handle(() => tokens.Create(context, request));

    /// <inheritdoc cref="DelegationTokenControl.Renew"/>
    public ControllerResult<RenewDelegationTokenResponse> RenewDelegationToken(
        ControllerContext context,
        RenewDelegationTokenRequest request
    ) => Handle(() => tokens.Renew(context, request));

    /// <inheritdoc cref="DelegationTokenControl.Expire"/>
    public ControllerResult<ExpireDelegationTokenResponse> ExpireDelegationToken(
        ControllerContext context,
        ExpireDelegationTokenRequest request
    ) => Handle(() => tokens.Expire(context, request));

    /// <inheritdoc cref="DelegationTokenControl.RemoveExpired"/>
    public ControllerResult<string> RemoveExpiredDelegationTokens(ControllerContext context) => Handle(() => tokens.RemoveExpired(context));

    private ControllerResult<T> Handle<T>(Func<ControllerResult<T>> handler)
    {
        Invariant.That(IsActive);
        return handler();
    }

    // Bounds requests of users. The number of records that a starting or stopping broker causes depends on its partitions, and must not be
    // refused.
    private ControllerResult<T> HandleBounded<T>(Func<ControllerResult<T>> handler)
    {
        ControllerResult<T> result = Handle(handler);
        return result.Records.Count <= Limits.RecordsPerOperation ? result : throw new OperationTooLargeException(result.Records.Count);
    }
}
