using Moldau.Broker;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Testing.Nodes;

namespace Moldau.Testing.Records;

/// <summary>
/// Waits until a group is ready or idle. <em>Ready:</em> it does not rebalance, each partition of its topics has a member, and each member has
/// its positions. <em>Idle:</em> it is ready or has no members, and has finished every committed record.
/// </summary>
/// <param name="client">The client of the test.</param>
/// <param name="fetches">The fetches that the nodes have got.</param>
/// <param name="nodes">Returns the running nodes.</param>
/// <param name="group">The group.</param>
/// <param name="timeout">How long to wait.</param>
/// <param name="poll">The clock by which it waits.</param>
internal sealed class GroupWait(
    KafkaClient client,
    FetchWatch fetches,
    Func<IEnumerable<BrokerNode>> nodes,
    string group,
    TimeSpan timeout,
    Poll poll
)
{
    private const string NoPartitions = "got no partitions";

    private static readonly TransactionFilter Ending = new() { States = ["PrepareCommit", "PrepareAbort"] };

    // Where members without a committed offset have begun, as of the last look.
    private readonly Dictionary<TopicPartition, long> starts = [];

    /// <exception cref="TimeoutException">The group is not ready in time.</exception>
    public Task UntilReadyAsync(int members)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        return UntilAsync(async described =>
            described.Members.Count < members ? $"has {described.Members.Count} of {members} members" : await WhyNotReadyAsync(described)
        );
    }

    /// <exception cref="TimeoutException">The group has not come to the end in time.</exception>
    public Task UntilIdleAsync() => UntilAsync(async described => await WhyNotReadyAsync(described) ?? await WhyBusyAsync(described));

    private static bool IsSame(GroupDescription first, GroupDescription second)
    {
        return first.State == second.State && Shares(first).SetEquals(Shares(second));

        static HashSet<(string, int, TopicPartition?)> Shares(GroupDescription group) =>
            [
                .. from member in @group.Members
                from partition in member.Assignment.Cast<TopicPartition?>().DefaultIfEmpty()
                select (member.Id, member.Epoch, partition),
            ];
    }

    private async Task UntilAsync(Func<GroupDescription, Task<string?>> findObstacle)
    {
        string? obstacle = null;
        long begin = poll.Begin();
        if (!await poll.UntilAsync(async () => (obstacle = await LookAsync()) is null, timeout))
            throw new TimeoutException(
                $"group '{group}' {obstacle} {(obstacle == NoPartitions ? "within" : "after")} {timeout.TotalSeconds:0.#} s"
            );

        async Task<string?> LookAsync()
        {
            try
            {
                if (await GroupLag.DescribeAsync(client, group) is not { } described)
                    return NoPartitions;
                // The answers count only if they are all about the same generation.
                return await findObstacle(described)
                    ?? (await GroupLag.DescribeAsync(client, group) is { } now && IsSame(described, now) ? null : "still rebalances");
            }
            catch (KafkaException e) when (e.IsRetriable && !poll.IsOver(begin, timeout))
            {
                // In a simulation, the test waits longer for a leader than its client does.
                return $"cannot be examined ({e.Message})";
            }
        }
    }

    private async Task<string?> WhyNotReadyAsync(GroupDescription described)
    {
        starts.Clear();
        if (described.Members.Count == 0)
            return null;
        if (described.State != "Stable")
            return $"still rebalances ({described.State})";
        HashSet<TopicPartition> assigned = [.. described.Members.SelectMany(static member => member.Assignment)];
        if (assigned.Count == 0)
            return NoPartitions;
        string[] names =
        [
            .. described.Members.SelectMany(static member => member.Subscription).Union(assigned.Select(static each => each.Topic)),
        ];
        TopicImage[] topics = [.. NewestImage().Topics.All.Where(topic => names.Contains(topic.Name))];
        IEnumerable<TopicPartition> all =
            from topic in topics
            from each in topic.Partitions
            select new TopicPartition(topic.Name, each.Key);
        if (all.Except(assigned).ToArray() is [var unassigned, ..])
            return $"still has no member for {unassigned}";
        TopicPartition[] unplaced = described.Type switch
        {
            "share" => [.. assigned.Except(await BegunAsync())],
            // Its members begin at the start of their topics.
            "streams" => [],
            _ => await FindStartsAsync(described, topics.ToDictionary(static topic => topic.Name, static topic => topic.Id)),
        };
        return unplaced is [var first, ..] ? $"still has no position in {first}" : null;
    }

    // A request could reach a node that does not know a new topic or partition yet.
    private MetadataImage NewestImage() =>
        nodes().Select(static node => node.Context.Metadata.Image).MaxBy(static image => image.Provenance.LastContainedOffset)
        ?? throw new KafkaConnectionException("no node is running");

    private async Task<IEnumerable<TopicPartition>> BegunAsync() =>
        (await client.Admin.ShareGroups.OffsetsAsync(group))
            .Where(static each => each.StartOffset >= 0)
            .Select(static each => each.Partition);

    // Returns the partitions with neither a committed offset nor a fetch.
    private async Task<TopicPartition[]> FindStartsAsync(GroupDescription described, Dictionary<string, Uuid> ids)
    {
        Dictionary<TopicPartition, long> committed = await GroupLag.CommittedAsync(client, group);
        foreach (MemberDescription member in described.Members)
        {
            foreach (TopicPartition partition in member.Assignment.Except(committed.Keys))
            {
                if (await StartOfAsync(member, partition, ids.GetValueOrDefault(partition.Topic)) is not { } start)
                    return [partition];
                starts[partition] = start;
            }
        }

        return [];
    }

    // A fetch names no group. If members of other groups have the same client id and partition, each of them must have fetched.
    private async Task<long?> StartOfAsync(MemberDescription member, TopicPartition partition, Uuid topic)
    {
        List<(string Group, FetchWatch.Claim Claim)> claims = fetches.ClaimsOn(partition, topic);
        if (claims.Find(each => each.Group == group && each.Claim.Member == member.Id).Claim is not { } own)
            return null;
        List<FetchWatch.Claim> alike = [own];
        foreach ((string other, FetchWatch.Claim claim) in claims.Where(each => each.Group != group))
        {
            if (
                (await GroupLag.DescribeAsync(client, other))?.Members.Any(each =>
                    each.Id == claim.Member && each.ClientId == member.ClientId
                ) == true
            )
                alike.Add(claim);
        }

        // For each claim, as many connections have fetched since as there are claims from it on.
        bool haveAll = alike.TrueForAll(claim =>
            fetches.FirstFetches(member.ClientId, partition, topic, claim).Count >= alike.Count(each => each.Turn >= claim.Turn)
        );
        return haveAll ? fetches.FirstFetches(member.ClientId, partition, topic, own).Min() : null;
    }

    // In this order: a handler writes its output before it commits, and markers follow the commit of a transaction.
    private async Task<string?> WhyBusyAsync(GroupDescription described)
    {
        Dictionary<TopicPartition, long> next = described.Type == "share" ? [] : await GroupLag.CommittedAsync(client, group);
        foreach ((TopicPartition partition, long start) in starts)
            next.TryAdd(partition, start);
        if (await client.Admin.Transactions.ListAsync(Ending) is [var ending, ..])
            return $"still waits for the markers of transaction '{ending.Id}'";
        if (await GroupLag.OfAsync(client, described, next, timeout, poll) is not { } lag)
            return NoPartitions;
        if (lag > 0)
            return $"still has {lag} record{(lag == 1 ? "" : "s")} to commit";
        foreach ((TopicPartition partition, long offset) in next)
        {
            if (await TopicReader.HidesRecordsAsync(client, partition, offset, timeout, poll))
                return $"still cannot read the records behind an open transaction in {partition}";
        }

        return null;
    }
}
