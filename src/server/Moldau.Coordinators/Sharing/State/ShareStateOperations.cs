using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>Handles requests for the share partitions of a shard. One instance handles those of one result.</summary>
internal sealed class ShareStateOperations(ShareStateConfig config, ShareStateTable table, IShardContext context, CoordinatorResult result)
{
    private static readonly ShareStateAnswer Success = new(ErrorCode.None);

    // The records of the result are replayed after the last request, which may be about the same share partition as an earlier one.
    private readonly Dictionary<SharePartitionKey, ShareState?> changed = [];

    public ShareStateAnswer Handle(ShareStateRequest request) =>
        Refuse(request) is { } refusal
            ? refusal
            : request switch
            {
                InitializeShareState initialize => Initialize(initialize),
                ReadShareState read => Read(read),
                WriteShareState write => Write(write),
                DeleteShareState => Delete(request.Key),
                SummarizeShareState => new ShareStateAnswer(ErrorCode.None, Find(request.Key) ?? ShareState.None),
            };

    private ShareState? Find(SharePartitionKey key) => changed.TryGetValue(key, out ShareState? state) ? state : table.Find(key);

    private ShareStateAnswer? Refuse(ShareStateRequest request)
    {
        (int leaderEpoch, int stateEpoch) = request switch
        {
            InitializeShareState initialize => (int.MaxValue, initialize.StateEpoch),
            ReadShareState read => (read.LeaderEpoch, int.MaxValue),
            WriteShareState write => (write.LeaderEpoch, write.StateEpoch),
            _ => (int.MaxValue, int.MaxValue),
        };
        if (request.Key.Partition < 0 || leaderEpoch < 0 || stateEpoch < 0)
            return new ShareStateAnswer(ErrorCode.InvalidRequest, null, "Partitions and epochs cannot be negative.");
        ShareState? state = Find(request.Key);
        if (state is null && request is ReadShareState or WriteShareState)
            return new ShareStateAnswer(ErrorCode.InvalidRequest, null, "The share partition has not been initialized.");
        if (state?.LeaderEpoch > leaderEpoch)
            return new ShareStateAnswer(ErrorCode.FencedLeaderEpoch);
        if (state?.StateEpoch > stateEpoch)
            return new ShareStateAnswer(ErrorCode.FencedStateEpoch);
        return context.Cluster.Find(request.Key.TopicId) is { } topic && request.Key.Partition < topic.PartitionCount
            ? null
            : new ShareStateAnswer(ErrorCode.UnknownTopicOrPartition);
    }

    private ShareStateAnswer Initialize(InitializeShareState request)
    {
        ShareState? former = Find(request.Key);
        if (former is { Batches: [] } && (former.StateEpoch, former.StartOffset) == (request.StateEpoch, request.StartOffset))
            return Success;
        if (former is null && !context.AdmitsMore())
            return new ShareStateAnswer(CoordinatorErrors.NoMemory, null, CoordinatorErrors.NoMemoryMessage);
        Save(
            request.Key,
            new ShareState
            {
                SnapshotEpoch = former is null ? 0 : former.SnapshotEpoch + 1,
                StateEpoch = request.StateEpoch,
                StartOffset = request.StartOffset,
                // The lag is unknown until the group begins to read.
                CompleteCount = request.StartOffset == ShareState.NotBegun ? -1 : 0,
                CreatedMs = result.NowMs,
                WrittenMs = result.NowMs,
            }
        );
        return Success;
    }

    private ShareStateAnswer Read(ReadShareState request)
    {
        ShareState state = Find(request.Key)!;
        // The first origin of an epoch stays: its leader forgets it when retention removes the records.
        if (state.LeaderEpoch != request.LeaderEpoch || (state.Origin is null && request.Origin is not null))
            Add(request.Key, state with { LeaderEpoch = request.LeaderEpoch, IsOfFirstEpoch = false, Origin = request.Origin }, []);
        return new ShareStateAnswer(ErrorCode.None, state);
    }

    private ShareStateAnswer Write(WriteShareState request)
    {
        ShareState state = Find(request.Key)!;
        ShareState next = state with
        {
            IsOfFirstEpoch = request.LeaderEpoch == 0,
            StartOffset = Math.Max(state.StartOffset, request.StartOffset),
            CompleteCount =
                request.StartOffset > state.StartOffset ? request.CompleteCount
                : request.StartOffset < state.StartOffset ? state.CompleteCount
                : Math.Max(state.CompleteCount, request.CompleteCount),
        };
        Add(request.Key, next, DeliveryBatch.Combine([], request.Batches, next.StartOffset));
        return Success;
    }

    private ShareStateAnswer Delete(SharePartitionKey key)
    {
        if (Find(key) is { } state)
        {
            result.Append(CoordinatorRecord.Tombstone(state.ToSnapshot(key).Key));
            changed[key] = null;
        }

        return Success;
    }

    private void Add(SharePartitionKey key, ShareState state, IReadOnlyList<DeliveryBatch> added)
    {
        ShareState next = state with
        {
            Batches = DeliveryBatch.JoinFinished(DeliveryBatch.Combine(state.Batches, added, state.StartOffset)),
            Updates = state.Updates + 1,
        };
        if (state.Updates < config.UpdatesPerSnapshot)
        {
            result.Append(state.ToUpdate(key, added));
            changed[key] = next;
            return;
        }

        Save(key, next with { SnapshotEpoch = state.SnapshotEpoch + 1, CreatedMs = result.NowMs, WrittenMs = result.NowMs, Updates = 0 });
    }

    private void Save(SharePartitionKey key, ShareState state)
    {
        result.Append(state.ToSnapshot(key));
        changed[key] = state;
    }
}
