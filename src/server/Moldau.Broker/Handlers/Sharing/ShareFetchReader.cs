using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Specifies what a ShareFetch asks for.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Demand">The member, and how many records it wants.</param>
/// <param name="MinBytes">The size for which the request waits.</param>
/// <param name="MaxBytes">The size of the response, except for the first batch.</param>
internal sealed record ShareFetchOrder(string GroupId, ShareFetchDemand Demand, int MinBytes, int MaxBytes);

/// <summary>Reads the partitions of a ShareFetch once. What is missing then wakes the request.</summary>
internal sealed class ShareFetchReader(SharePartitionTable shares, PartitionFinder partitions, DirectoryThreads threads)
{
    /// <summary>Reads partitions until there are enough records.</summary>
    /// <remarks>Records on their last delivery come without those of other partitions.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="order">What it asks for.</param>
    /// <param name="turns">The partitions that are not idle, in the order in which they get their turn.</param>
    /// <param name="waiter">Woken when a partition may have more.</param>
    /// <param name="isLast">Whether the request does not wait any longer.</param>
    /// <returns>Partitions with records or an error.</returns>
    public async ValueTask<List<(Uuid TopicId, int Partition, ShareRead Read)>> ReadAsync(
        RequestContext context,
        ShareFetchOrder order,
        ShareTurn[] turns,
        Waiter waiter,
        bool isLast
    )
    {
        var found = new List<(Uuid TopicId, int Partition, ShareRead Read)>();
        var open = new List<HostedSharePartition>(turns.Length);
        foreach (ShareTurn turn in turns)
        {
            turn.IsDrained = false;
            var key = new SharePartitionKey(order.GroupId, turn.TopicId, turn.Partition);
            ErrorCode error = Open(context, key, out HostedSharePartition? share);
            if (share is null)
            {
                found.Add((turn.TopicId, turn.Partition, ShareRead.Failed(error)));
                continue;
            }

            turn.Observe(share.Watchers);
            share.Watchers.Add(waiter);
            share.WatchLog();
            turn.IsDrained = share.IsDrained;
            open.Add(share);
            // Its load may have failed before the waiter was added.
            if (share.HasEnded)
                waiter.TryEnd(true);
        }

        // Before any is read: a member that polls slowly would otherwise get only partitions whose leases its acknowledgements have
        // renewed.
        foreach (Task confirmation in open.Select(static share => share.ConfirmAsync()).Where(static task => !task.IsCompleted).ToList())
            await confirmation;
        if (!isLast && order.MinBytes > 1 && open.Sum(share => share.AvailableBytes(order.Demand.Records)) < order.MinBytes)
            return found;
        try
        {
            await ReadAsync(order, open, found);
            return found;
        }
        catch
        {
            foreach ((_, _, ShareRead read) in found)
                read.Records.Region?.File.Release();
            throw;
        }
    }

    /// <summary>Returns the partitions that are loaded, and have neither records nor an error.</summary>
    public IEnumerable<(Uuid TopicId, int Partition, ShareRead Read)> FindEmpty(
        ShareFetchOrder order,
        ShareTurn[] turns,
        IReadOnlyList<(Uuid TopicId, int Partition, ShareRead Read)> found
    ) =>
        from each in turns
            .Select(static turn => (turn.TopicId, turn.Partition))
            .Except(found.Select(static each => (each.TopicId, each.Partition)))
        where shares.Find(new SharePartitionKey(order.GroupId, each.TopicId, each.Partition)) is { IsLoaded: true }
        select (each.TopicId, each.Partition, ShareRead.Nothing);

    private ErrorCode Open(RequestContext context, SharePartitionKey key, out HostedSharePartition? share)
    {
        share = null;
        if (partitions.NameOf(key.TopicId) is not { } topic)
            return ErrorCode.UnknownTopicId;
        ErrorCode refusal = context.Check(ResourceType.Topic, topic);
        return refusal == ErrorCode.None ? shares.Open(key, out share) : refusal;
    }

    private async ValueTask ReadAsync(
        ShareFetchOrder order,
        List<HostedSharePartition> open,
        List<(Uuid TopicId, int Partition, ShareRead Read)> found
    )
    {
        long bytes = 0,
            records = 0;
        foreach (HostedSharePartition share in open)
        {
            if (records >= order.Demand.Records || (bytes > 0 && bytes >= order.MaxBytes))
                return;
            ShareFetchDemand demand = order.Demand with { Records = (int)(order.Demand.Records - records), HasOthers = records > 0 };
            ShareRead read = await ReadAsync(share, demand, (int)Math.Max(0, order.MaxBytes - bytes));
            if (read.Error == ErrorCode.None && read.Acquired.Count == 0)
                continue;
            found.Add((share.Key.TopicId, share.Key.Partition, read));
            if (read.HasLastDelivery)
                return;
            bytes += read.Records.Length;
            records += read.Acquired.Sum(static acquired => acquired.Last - acquired.First + 1);
        }
    }

    private async ValueTask<ShareRead> ReadAsync(HostedSharePartition share, ShareFetchDemand demand, int maxBytes)
    {
        try
        {
            ShareRead read = await share.ReadAsync(demand, maxBytes, threads);
            // The read may have passed over markers, aborted and deleted records, which no acknowledgement follows.
            if (read.Acquired.Count == 0)
                share.Save();
            return read;
        }
        catch (IOException)
        {
            return ShareRead.Failed(ErrorCode.KafkaStorageError);
        }
    }
}
