using Microsoft.Extensions.Logging;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>Loads the state of share partitions from their coordinators. Thread-safe.</summary>
internal sealed class SharePartitionLoader(
    ShareStateClient states,
    ShareGroupSettings settings,
    ShareStatistics statistics,
    IScheduler scheduler,
    ILogger logger
)
{
    private readonly WarningLimiter warnings = new(scheduler.Time, Limits.RepeatedWarning);
    private readonly ShareStateCheck check = new(states.AskAsync, logger);

    /// <summary>Loads the state of a share partition, and decides where a new one begins. The task never fails.</summary>
    public async Task<LoadedSharePartition> LoadAsync(SharePartitionKey key, IPartition log, LeaderEpoch leaderEpoch)
    {
        long begun = scheduler.Time.GetTimestamp();
        try
        {
            LoadedSharePartition loaded = await TryLoadAsync(key, log, leaderEpoch);
            if (loaded.Partition is not null)
                statistics.LoadTimes.Add(scheduler.Time.GetElapsedTime(begun));
            // The fetches that wait load it again. The client of Apache Kafka fails if a fetch has this error.
            return loaded.Error == ErrorCode.CoordinatorNotAvailable ? LoadedSharePartition.Failed(ErrorCode.None) : loaded;
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            logger.SharePartitionNotLoaded(e, key.GroupId, log.Name.ToString());
            return LoadedSharePartition.Failed(e is IOException ? ErrorCode.KafkaStorageError : ErrorCode.UnknownServerError);
        }
    }

    /// <summary>
    /// Asks the coordinator whether it still has a state that was loaded. Returns NONE with its summary, NOT_LEADER_OR_FOLLOWER if the
    /// state was replaced or deleted, or what <see cref="ErrorOf"/> does.
    /// </summary>
    public async Task<ShareStateAnswer> ConfirmAsync(SharePartitionKey key, IPartition log, Func<ShareState, bool> isSame)
    {
        ShareStateAnswer answer = await states.AskAsync(new SummarizeShareState(key));
        if (answer.Error == ErrorCode.None)
        {
            if (isSame(answer.State!))
                return answer;
            logger.ShareStateReplaced(key.GroupId, log.Name.Topic, key.Partition);
            return new ShareStateAnswer(ErrorCode.NotLeaderOrFollower);
        }

        ErrorCode error = ErrorOf(answer.Error);
        if (error == ErrorCode.CoordinatorNotAvailable && warnings.ShouldLog(out int times))
            logger.ShareStateNotConfirmed(key.GroupId, log.Name.ToString(), answer.Error.KafkaName(), times);
        return new ShareStateAnswer(error);
    }

    /// <summary>Returns what a client gets for an error of the coordinator, as in Kafka.</summary>
    public static ErrorCode ErrorOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NetworkException =>
                ErrorCode.CoordinatorNotAvailable,
            // Clients look for another leader then.
            ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch => ErrorCode.NotLeaderOrFollower,
            ErrorCode.None or ErrorCode.CoordinatorNotAvailable or ErrorCode.UnknownTopicOrPartition => error,
            _ => ErrorCode.UnknownServerError,
        };

    private async Task<LoadedSharePartition> TryLoadAsync(SharePartitionKey key, IPartition log, LeaderEpoch leaderEpoch)
    {
        if (await check.RunAsync(key, log, leaderEpoch) is not ErrorCode.None and var refusal)
            return LoadedSharePartition.Failed(ErrorOf(refusal));
        ShareStateAnswer answer = await states.AskAsync(new ReadShareState(key, leaderEpoch, ShareStateCheck.OriginOf(log, leaderEpoch)));
        // The group has no state for the partition.
        if (answer.Error == ErrorCode.InvalidRequest)
            return LoadedSharePartition.Failed(ErrorCode.GroupIdNotFound);
        if (answer.Error != ErrorCode.None)
            return LoadedSharePartition.Failed(ErrorOf(answer.Error));
        ShareState state = answer.State!;
        long start = state.StartOffset;
        if (start == ShareState.NotBegun)
        {
            (ErrorCode error, start) = await new ShareLogReader(log, settings.Of(key.GroupId)).FindStartAsync(
                scheduler,
                settings.Tier.Search
            );
            if (error != ErrorCode.None)
                return LoadedSharePartition.Failed(error);
            // Written at once: the next leader would otherwise begin somewhere else, and pass over records.
            answer = await states.AskAsync(new WriteShareState(key, state.StateEpoch, leaderEpoch, start, 0, []));
            if (answer.Error != ErrorCode.None)
                return LoadedSharePartition.Failed(ErrorOf(answer.Error));
        }

        var partition = new SharePartition(start, state.Batches);
        return new LoadedSharePartition(ErrorCode.None, partition, state with { StartOffset = start });
    }
}

/// <summary>Represents the outcome of a load.</summary>
/// <param name="Error">What fetches are told; NONE also if there was no coordinator, so that they load the partition again.</param>
/// <param name="Partition">The partition; null if it could not be loaded.</param>
/// <param name="State">The state that the coordinator has.</param>
internal readonly record struct LoadedSharePartition(ErrorCode Error, SharePartition? Partition, ShareState State)
{
    public static LoadedSharePartition Failed(ErrorCode error) => new(error, null, ShareState.None);
}
