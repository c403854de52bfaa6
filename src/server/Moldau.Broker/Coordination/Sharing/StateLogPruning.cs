using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing.State;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>Deletes the records that the share coordinator does not need any more. Followers delete them too. Thread-safe.</summary>
internal sealed class StateLogPruning(IPartitionTable partitions, IScheduler scheduler) : IShardQuestions
{
    private readonly DirectoryThreads threads = new(scheduler);

    public async Task<Outcome<TAnswer>> AskAsync<TAnswer>(ShardQuestion<TAnswer> question)
    {
        var prune = (PruneStateLog)(object)question;
        if (partitions.Find(TopicNames.ShareGroupState, prune.Partition) is not { } hosted)
            return new Outcome<TAnswer>(ErrorCode.NotLeaderOrFollower, default);
        ErrorCode error = hosted.Writer.DeleteRecords(prune.BeforeOffset);
        if (error == ErrorCode.None)
            await hosted.RunBlockingAsync(threads, () => error = hosted.Writer.PersistLogStart());
        return new Outcome<TAnswer>(error, default);
    }
}
