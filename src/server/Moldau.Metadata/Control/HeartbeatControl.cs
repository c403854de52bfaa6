using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles the heartbeats of brokers.</summary>
internal sealed class HeartbeatControl(
    ControllerState state,
    ClusterControl cluster,
    BrokerHeartbeats heartbeats,
    FailureDetector failures,
    DemotionControl demotions,
    HandOverControl handOvers,
    PartitionControl partitions
)
{
    private enum BrokerState
    {
        Fenced,
        Unfenced,
        ControlledShutdown,
        ShutdownNow,
    }

    /// <summary>
    /// Handles BrokerHeartbeat (key 63), which renews the session of a broker. It also fences and unfences the broker, controls its
    /// shutdown, and reports failed and cordoned directories.
    /// </summary>
    /// <remarks>Errors: STALE_BROKER_EPOCH.</remarks>
    internal ControllerResult<BrokerHeartbeatResponse> Heartbeat(ControllerContext context, BrokerHeartbeatRequest request)
    {
        if (cluster.CheckEpoch(request.BrokerId, request.BrokerEpoch) is not ErrorCode.None and var error)
        {
            return ControllerResult<BrokerHeartbeatResponse>.Of(new BrokerHeartbeatResponse { ErrorCode = (short)error });
        }

        BrokerRegistration broker = state.Cluster.Broker(request.BrokerId)!;
        if (request.IsStarting)
        {
            heartbeats.Await(broker, context.NowMs);
            return ControllerResult<BrokerHeartbeatResponse>.Of(new BrokerHeartbeatResponse { IsFenced = broker.Fenced });
        }

        BrokerHeartbeatState session = heartbeats.Renew(state.Cluster, broker, context.NowMs);
        session.IsReadyToHandOver = request.IsReadyToHandOver;
        failures.Heard(session);
        demotions.Heard(broker, session, request, context.NowMs);
        bool caughtUp = request.CurrentMetadataOffset >= state.RegistrationOffset(broker.Id);
        BrokerState current =
            broker.Fenced ? BrokerState.Fenced
            : session.ShuttingDown ? BrokerState.ControlledShutdown
            : BrokerState.Unfenced;
        BrokerState next = Next(current, broker, session, request, caughtUp, context.NowMs);
        var records = new List<MetadataRecord>();
        ImmutableArray<Uuid> offline = state.MetadataVersion.SupportsDirectories ? [.. request.OfflineLogDirs] : [];
        AddTransition(broker, current, next, offline, records);
        session.MetadataOffset = request.CurrentMetadataOffset;
        session.MayHaveStopped = next == BrokerState.ShutdownNow;
        if (next is BrokerState.Fenced or BrokerState.ShutdownNow)
            session.ControlledShutdownOffset = -1;
        if (state.MetadataVersion.SupportsCordonedDirectories && request.CordonedLogDirs is { } cordoned)
            AddCordoned(broker, cordoned, records);

        // The broker may stop when all others have read the records that moved its leaderships away. This is the offset of the last one.
        if (next == BrokerState.ControlledShutdown && !session.ShuttingDown)
            session.ControlledShutdownOffset = context.NextOffset + records.Count - 1;
        return new ControllerResult<BrokerHeartbeatResponse>(
            records,
            new BrokerHeartbeatResponse
            {
                IsCaughtUp = caughtUp,
                IsFenced = next is BrokerState.Fenced or BrokerState.ShutdownNow,
                ShouldShutDown = next == BrokerState.ShutdownNow,
                Successors = handOvers.SuccessorsOf(request),
                ShouldHandOver = context.NowMs < session.HandOverWanted?.UntilMs,
            },
            false
        );
    }

    private void AddTransition(
        BrokerRegistration broker,
        BrokerState current,
        BrokerState next,
        ImmutableArray<Uuid> offline,
        List<MetadataRecord> records
    )
    {
        switch (next)
        {
            case BrokerState.Fenced or BrokerState.ShutdownNow when next != current:
                partitions.AddFenced(broker, records);
                break;
            case BrokerState.Unfenced when next != current:
                partitions.AddUnfenced(broker, offline, records);
                break;
            case BrokerState.Unfenced:
                partitions.AddOfflineReplicas(broker, offline, records);
                break;

            // Repeated if the broker still leads: the records of the first attempt may not have reached the log.
            case BrokerState.ControlledShutdown when next != current || state.Index.Led(broker.Id) > 0:
                partitions.AddControlledShutdown(broker, records);
                break;
        }

        PartitionControl.AddOfflineDirectories(broker, offline, records);
    }

    private BrokerState Next(
        BrokerState current,
        BrokerRegistration broker,
        BrokerHeartbeatState session,
        BrokerHeartbeatRequest request,
        bool caughtUp,
        long nowMs
    )
    {
        switch (current)
        {
            case BrokerState.Fenced:
                if (request.WantShutDown)
                    return BrokerState.ShutdownNow;
                return !request.WantFence && caughtUp ? BrokerState.Unfenced : BrokerState.Fenced;
            case BrokerState.Unfenced:
                if (request.WantFence)
                    return request.WantShutDown ? BrokerState.ShutdownNow : BrokerState.Fenced;
                if (!request.WantShutDown || demotions.HoldsShutdown(broker.Id, nowMs))
                    return BrokerState.Unfenced;
                // This controller stops with its own broker, and may be the only one that can tell the leaders of the smaller ISRs.
                bool isAwaited = heartbeats.IsLocal(broker) && state.Index.AnyInIsr(broker.Id, static _ => true);
                return state.Index.Led(broker.Id) > 0 || isAwaited ? BrokerState.ControlledShutdown : BrokerState.ShutdownNow;
            default:
                bool mayStop =
                    state.Index.Led(broker.Id) == 0 && session.ControlledShutdownOffset <= heartbeats.LowestActiveOffset(state.Cluster);
                return mayStop ? BrokerState.ShutdownNow : BrokerState.ControlledShutdown;
        }
    }

    private static void AddCordoned(BrokerRegistration broker, MessageArray<Uuid> cordoned, List<MetadataRecord> records)
    {
        var wanted = new SortedSet<Uuid>(cordoned);
        if (broker.CordonedDirectories is { } present && wanted.SetEquals(present))
            return;
        records.Add(
            new MetadataRecord(
                new BrokerRegistrationChangeRecord
                {
                    BrokerId = broker.Id,
                    BrokerEpoch = broker.Epoch,
                    CordonedLogDirs = [.. cordoned],
                },
                3
            )
        );
    }
}
