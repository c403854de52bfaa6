using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles the registration of brokers and controllers.</summary>
internal sealed class ClusterControl(
    ControllerOptions options,
    ControllerState state,
    MetadataQuorum quorum,
    BrokerHeartbeats heartbeats,
    PartitionControl partitions
)
{
    /// <summary>
    /// Handles BrokerRegistration (key 62), which a starting broker sends. The broker gets an epoch, and stays fenced until it has read its
    /// own registration from the metadata log.
    /// </summary>
    /// <remarks>
    /// Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION while another incarnation sends heartbeats or may be needed to keep
    /// partitions available, BROKER_ID_NOT_REGISTERED for brokers of a migration, INVALID_REGISTRATION (KIP-858), UNSUPPORTED_VERSION for a
    /// broker that does not support a finalized feature level, or the mirror topics and validated topics of which it has replicas.
    /// </remarks>
    internal ControllerResult<BrokerRegistrationResponse> Register(ControllerContext context, BrokerRegistrationRequest request)
    {
        if (request.ClusterId != options.ClusterId)
            return Refuse(ErrorCode.InconsistentClusterId);
        BrokerRegistration? existing = state.Cluster.Broker(request.BrokerId);
        bool sameIncarnation = existing is not null && existing.IncarnationId == request.IncarnationId;

        // A broker that knows its previous epoch has all its records (KIP-966). The previous run has ended, because it had locked the
        // directories that contain the epoch. Any other broker may have lost the end of its logs.
        bool isIntact = context.ApiVersion >= 3 && existing is not null && existing.Epoch == request.PreviousBrokerEpoch;
        if (
            existing is not null
            && !sameIncarnation
            && !isIntact
            && (IsRunning(existing, request, context.NowMs) || IsLastKnown(existing, context.NowMs))
        )
        {
            heartbeats.Returns(existing);
            return Refuse(ErrorCode.DuplicateBrokerRegistration);
        }

        if (request.IsMigratingZkBroker)
            return Refuse(ErrorCode.BrokerIdNotRegistered);
        if (state.MetadataVersion.SupportsDirectories && !AreDirectoriesValid(request))
            return Refuse(ErrorCode.InvalidRegistration);
        if (CheckFeatures(request) is not ErrorCode.None and var error)
            return Refuse(error);

        var records = new List<MetadataRecord>();
        BrokerRegistration registration = new()
        {
            Id = request.BrokerId,
            Epoch = sameIncarnation ? existing!.Epoch : context.NextOffset,
            IncarnationId = request.IncarnationId,
            Listeners =
            [
                .. request.Listeners.Select(l => new Endpoint(l.Name, l.Host, l.Port, l.SecurityProtocol)).DistinctBy(l => l.Name),
            ],
            SupportedFeatures = ImmutableSortedDictionary.CreateRange(
                StringComparer.Ordinal,
                request
                    .Features.DistinctBy(f => f.Name)
                    .Select(f => KeyValuePair.Create(f.Name, new LevelRange(f.MinSupportedVersion, f.MaxSupportedVersion)))
            ),
            Rack = request.Rack,
            Fenced = !sameIncarnation || existing!.Fenced,
            InControlledShutdown = sameIncarnation && existing!.InControlledShutdown,
            Directories = state.MetadataVersion.SupportsDirectories ? [.. request.LogDirs] : [],
        };
        if (!registration.ServesMirrors && MirrorRules.ObjectionTo(request.BrokerId, state.Image) is { } objection)
            return Refuse(ErrorCode.UnsupportedVersion) with { Refusal = objection };
        if (ReplicaDemand.ObjectionTo(registration, state.Image) is { } unserved)
            return Refuse(ErrorCode.UnsupportedVersion) with { Refusal = unserved };
        if (!sameIncarnation)
        {
            if (isIntact)
                partitions.AddIntact(request.BrokerId, broker => heartbeats.IsThere(broker, context.NowMs), records);
            else
                partitions.AddUnclean(request.BrokerId, records);
        }
        else
        {
            partitions.AddOfflineReplicas(
                existing!,
                [.. existing!.Directories.Where(directory => !request.LogDirs.Contains(directory))],
                records
            );
        }

        // Not atomic, because a broker can have more partitions than fit into a batch. The registration is the last record: without it, the
        // broker registers again.
        records.Add(registration.ToRecord(state.MetadataVersion));
        return new ControllerResult<BrokerRegistrationResponse>(
            records,
            new BrokerRegistrationResponse { BrokerEpoch = registration.Epoch },
            false
        );
    }

    /// <summary>Handles UnregisterBroker (key 64), which removes a broker permanently.</summary>
    /// <remarks>
    /// Errors: BROKER_ID_NOT_REGISTERED; unlike in Kafka, INVALID_REQUEST for a broker that runs, which could not serve its partitions
    /// until it is restarted.
    /// </remarks>
    internal ControllerResult<UnregisterBrokerResponse> Unregister(ControllerContext context, UnregisterBrokerRequest request)
    {
        if (state.Cluster.Broker(request.BrokerId) is not { } broker)
            return RefuseUnregistration(ErrorCode.BrokerIdNotRegistered, $"Broker ID {request.BrokerId} is not currently registered");
        if (heartbeats.IsHeard(broker, context.NowMs))
        {
            return RefuseUnregistration(
                ErrorCode.InvalidRequest,
                $"Broker {broker.Id} is running: stop it first. If it has just failed, try again when its session has expired"
            );
        }

        var records = new List<MetadataRecord>();
        partitions.AddUnregistered(broker, records);
        // The cordon of a drained broker would keep a later one with this id empty.
        records.AddRange(ConfigControl.Uncordon(state, broker.Id));
        return new ControllerResult<UnregisterBrokerResponse>(records, new UnregisterBrokerResponse { ErrorMessage = null }, false);
    }

    /// <summary>Handles ControllerRegistration (key 70, KIP-919), with which a controller reports its endpoints and features.</summary>
    /// <remarks>Errors: UNSUPPORTED_VERSION below metadata.version 3.7-IV0.</remarks>
    internal ControllerResult<ControllerRegistrationResponse> RegisterController(ControllerRegistrationRequest request)
    {
        if (!state.MetadataVersion.SupportsControllerRegistration)
        {
            return ControllerResult<ControllerRegistrationResponse>.Of(
                new ControllerRegistrationResponse
                {
                    ErrorCode = (short)ErrorCode.UnsupportedVersion,
                    ErrorMessage = "The current MetadataVersion is too old to support controller registrations.",
                }
            );
        }

        var registration = new ControllerRegistration
        {
            Id = request.ControllerId,
            IncarnationId = request.IncarnationId,
            Listeners =
            [
                .. request.Listeners.Select(l => new Endpoint(l.Name, l.Host, l.Port, l.SecurityProtocol)).DistinctBy(l => l.Name),
            ],
            SupportedFeatures = ImmutableSortedDictionary.CreateRange(
                StringComparer.Ordinal,
                request
                    .Features.DistinctBy(f => f.Name)
                    .Select(f => KeyValuePair.Create(f.Name, new LevelRange(f.MinSupportedVersion, f.MaxSupportedVersion)))
            ),
        };
        return new ControllerResult<ControllerRegistrationResponse>(
            [registration.ToRecord()],
            new ControllerRegistrationResponse { ErrorMessage = null },
            true
        );
    }

    /// <summary>Handles UnregisterController (key 94), which removes a controller permanently.</summary>
    /// <remarks>
    /// Errors: INVALID_REQUEST for the active controller, UNSUPPORTED_VERSION below metadata.version 4.4-IV2, CONTROLLER_ID_NOT_REGISTERED.
    /// </remarks>
    internal ControllerResult<UnregisterControllerResponse> UnregisterController(UnregisterControllerRequest request)
    {
        ApiError error =
            request.ControllerId == options.NodeId
                ? new ApiError(ErrorCode.InvalidRequest, "Controller cannot unregister itself while it is active.")
            : !state.MetadataVersion.SupportsControllerUnregistration
                ? new ApiError(ErrorCode.UnsupportedVersion, "The current MetadataVersion is too old to support controller unregistration.")
            : !state.Cluster.Controllers.ContainsKey(request.ControllerId)
                ? new ApiError(ErrorCode.ControllerIdNotRegistered, $"Controller ID {request.ControllerId} is not currently registered.")
            : ApiError.None;
        var response = new UnregisterControllerResponse { ErrorCode = (short)error.Code, ErrorMessage = error.Message };
        return error.IsFailure
            ? ControllerResult<UnregisterControllerResponse>.Of(response)
            : new ControllerResult<UnregisterControllerResponse>(
                [new MetadataRecord(new UnregisterControllerRecord { ControllerId = request.ControllerId }, 0)],
                response,
                true
            );
    }

    /// <summary>Returns STALE_BROKER_EPOCH unless a broker is registered with an epoch.</summary>
    internal ErrorCode CheckEpoch(int broker, long epoch) =>
        state.Cluster.Broker(broker) is { } registration && registration.Epoch == epoch ? ErrorCode.None : ErrorCode.StaleBrokerEpoch;

    private bool IsRunning(BrokerRegistration existing, BrokerRegistrationRequest request, long nowMs) =>
        heartbeats.IsHeard(existing, nowMs) && !IsPreviousRun(existing, request);

    /// <summary>
    /// Returns whether a registration is from an earlier run of the broker in this process, which now registers again. This process holds
    /// the lock of the data directory, so the earlier run has ended, and its session need not expire first. A broker that has sent
    /// heartbeats to this controller is not from an earlier run but another one with the same id.
    /// </summary>
    private bool IsPreviousRun(BrokerRegistration existing, BrokerRegistrationRequest request) =>
        request.IncarnationId == options.LocalBroker && !heartbeats.HasSentHeartbeat(existing);

    /// <summary>
    /// Returns whether all other replicas in an ISR with a broker may have failed too, as after a power failure. The registration of
    /// another run that may have lost records removes the broker from the ISR, and would leave the partition to replicas that may never
    /// return. It waits until one of them was heard, returns itself, or all are fenced.
    /// </summary>
    private bool IsLastKnown(BrokerRegistration existing, long nowMs)
    {
        HashSet<int> unheard =
        [
            .. state.Cluster.Brokers.Values.Where(broker => heartbeats.MayBeGone(broker, nowMs)).Select(static broker => broker.Id),
        ];
        unheard.Remove(existing.Id);
        return unheard.Count > 0
            && state.Index.AnyInIsr(existing.Id, id =>
                state.Topics.Partition(id.TopicId, id.Partition)!.Isr is { Length: > 1 } isr
                && isr.All(member => member == existing.Id || unheard.Contains(member))
            );
    }

    private bool AreDirectoriesValid(BrokerRegistrationRequest request)
    {
        if (request.LogDirs.Count == 0)
            return false;
        var seen = new HashSet<Uuid>();
        foreach (Uuid directory in request.LogDirs)
        {
            // The first 100 ids are reserved.
            if (directory is { MostSignificant: 0, LeastSignificant: < 100 } || !seen.Add(directory))
                return false;
        }

        return !state.Cluster.Brokers.Values.Any(broker => broker.Id != request.BrokerId && broker.Directories.Any(seen.Contains));
    }

    private ErrorCode CheckFeatures(BrokerRegistrationRequest request)
    {
        var supported = new Dictionary<string, LevelRange>();
        foreach (BrokerRegistrationRequest.Feature feature in request.Features)
        {
            // Kafka already fails to decode such a request. Either way, the broker cannot register.
            if (feature.MinSupportedVersion < 0 || feature.MaxSupportedVersion < feature.MinSupportedVersion)
                return ErrorCode.InvalidRequest;
            supported[feature.Name] = new LevelRange(feature.MinSupportedVersion, feature.MaxSupportedVersion);
        }

        if (!supported.ContainsKey(MetadataVersion.FeatureName))
            return ErrorCode.InvalidRegistration;
        foreach ((string name, LevelRange range) in supported)
        {
            short level = name switch
            {
                MetadataVersion.FeatureName => state.MetadataVersion.Level,
                FeatureCatalog.KRaftVersion => quorum.KRaftVersion,
                _ => state.Image.Features.Level(name),
            };
            if (!range.Contains(level))
                return ErrorCode.UnsupportedVersion;
        }

        bool knowsAll =
            state.Image.Features.Finalized.Keys.All(supported.ContainsKey)
            && (quorum.KRaftVersion == 0 || supported.ContainsKey(FeatureCatalog.KRaftVersion));
        return knowsAll ? ErrorCode.None : ErrorCode.UnsupportedVersion;
    }

    private static ControllerResult<UnregisterBrokerResponse> RefuseUnregistration(ErrorCode error, string message) =>
        ControllerResult<UnregisterBrokerResponse>.Of(new UnregisterBrokerResponse { ErrorCode = (short)error, ErrorMessage = message });

    private static ControllerResult<BrokerRegistrationResponse> Refuse(ErrorCode error) =>
        ControllerResult<BrokerRegistrationResponse>.Of(new BrokerRegistrationResponse { ErrorCode = (short)error });
}
