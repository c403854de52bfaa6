using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Alerts;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Looks at the members and offsets of groups several times, and measures how far they are behind.</summary>
internal sealed class GroupWatch(Probe probe, DoctorOptions options)
{
    private const int GroupsMax = 1000,
        ParallelGroups = 16;

    private readonly ConcurrentDictionary<string, History> groups = new(StringComparer.Ordinal);

    private IClusterAccess Cluster => probe.Cluster;

    /// <summary>Finds the groups, and takes the first look.</summary>
    public async Task BeginAsync()
    {
        GroupListing[] found = await probe.FromEachAsync("the groups", broker =>
            Cluster.Admin.Groups.FindAtAsync(broker, new GroupFilter(), Cluster.Cancellation)
        );
        if (found.Length > GroupsMax)
            probe.Skip(
                Numbers.Of(found.Length - GroupsMax, "group"),
                $"at most {Numbers.Of(GroupsMax)} are examined, those with members first"
            );
        foreach (GroupListing group in found.OrderBy(static each => each.State == "Empty").Take(GroupsMax))
            groups[group.Id] = new History(Cluster.Time.GetTimestamp());
        await LookAsync();
    }

    /// <summary>Takes another look at some groups, or at all. One that fails is not examined any further.</summary>
    public async Task LookAsync(IEnumerable<string>? only = null)
    {
        foreach (string[] chunk in (only ?? groups.Keys).Where(groups.ContainsKey).ToArray().Chunk(ParallelGroups))
            await Task.WhenAll(chunk.Select(LookAsync));
    }

    /// <summary>Returns the groups as they were at the last look.</summary>
    public async Task<IReadOnlyList<WatchedGroup>> ReadAsync(IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions)
    {
        (History Group, WatchedPosition[] Positions)[] all =
        [
            .. groups
                .OrderBy(static each => each.Key, StringComparer.Ordinal)
                .Select(each => (each.Value, each.Value.Positions(partitions))),
        ];
        Dictionary<RecordPlace, Backlog> backlogs = await FirstUnread.MeasureAsync(
            Cluster,
            all.SelectMany(static each => each.Positions).Select(static each => new RecordPlace(each.Partition, each.Offset)),
            partitions.ToDictionary(static each => each.Key, static each => each.Value.End)
        );
        // Without the permission to read, or if there was no time for it, a search by time tells whether the record is old.
        Dictionary<TopicPartition, long> young = await probe.OffsetsAsync(
            OffsetSpec.At(Cluster.Time.GetUtcNow() - options.Behind),
            backlogs.Where(static each => each.Value.Seconds is null).Select(static each => each.Key.Partition).Distinct()
        );
        return
        [
            .. all.Select(each => new WatchedGroup(
                [.. each.Group.Looks],
                [.. each.Positions.Select(position => Measured(position, each.Group.Looks[^1]))],
                Cluster.Time.GetElapsedTime(each.Group.Begun, each.Group.LookedAt).TotalSeconds
            )),
        ];

        WatchedPosition Measured(WatchedPosition position, GroupDescription group)
        {
            (long records, long? age) = backlogs[new RecordPlace(position.Partition, position.Offset)];
            // A single offset may be the marker of a transaction.
            bool isOld = young.TryGetValue(position.Partition, out long first) && (first < 0 ? records : first - position.Offset) > 1;
            long seconds = age ?? (isOld ? (long)Math.Ceiling(options.Behind.TotalSeconds) : 0);
            return position with { Lag = records, Seconds = seconds, IsBehind = records > 0 && seconds >= ThresholdOf(group) };
        }
    }

    // Kafka Streams commits every 30 s, and Kafka Connect every minute.
    private double ThresholdOf(GroupDescription group) =>
        group.Members.Any(member =>
            group.Type == "streams"
            || member.ClientId.Contains("-StreamThread-", StringComparison.Ordinal)
            || member.ClientId.StartsWith("connector-consumer-", StringComparison.Ordinal)
        )
            ? Math.Max(SharedAlerts.ConsumerBehind.Threshold, options.Behind.TotalSeconds)
            : options.Behind.TotalSeconds;

    private async Task LookAsync(string id)
    {
        try
        {
            GroupDescription group = await DescribedGroup.FindAsync(Cluster, id);
            groups[id].Add(group, await OffsetsAsync(group), Cluster.Time.GetTimestamp());
        }
        catch (KafkaException e)
        {
            groups.TryRemove(id, out _);
            // The permission to describe the cluster lists all groups. Their names are not for this user.
            if (AccessErrors.IsRefusal(e.Code))
                probe.Skip("some groups", "this user lacks Describe on them");
            else
                probe.Skip($"group {id}", e.Message);
        }
    }

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(GroupDescription group) =>
        group.Type == GroupPositions.ShareType
            ? (await Cluster.Admin.ShareGroups.OffsetsAsync(group.Id, cancellation: Cluster.Cancellation))
                .Where(static each => each.StartOffset >= 0)
                .ToDictionary(static each => each.Partition, static each => each.StartOffset)
            : (await Cluster.Admin.Groups.OffsetsAsync(group.Id, cancellation: Cluster.Cancellation))
                .Where(static each => each.Offset >= 0)
                .ToDictionary(static each => each.Partition, static each => each.Offset);

    private sealed class History(long begun)
    {
        // The first ones and the latest are enough to see that a group does not settle.
        private const int LooksMax = 100;

        private readonly Dictionary<TopicPartition, MemberDescription> owners = [];
        private Dictionary<TopicPartition, long>? first;
        private Dictionary<TopicPartition, long> latest = [];

        public long Begun => begun;

        public long LookedAt { get; private set; }

        public List<GroupDescription> Looks { get; } = [];

        public void Add(GroupDescription group, Dictionary<TopicPartition, long> offsets, long now)
        {
            if (Looks.Count == LooksMax)
                Looks.RemoveAt(LooksMax - 1);
            Looks.Add(group);
            (latest, LookedAt) = (offsets, now);
            first ??= offsets;
            // During a rebalance nobody has partitions.
            if (!WatchedGroup.IsRebalancing(group))
                owners.Clear();
            foreach (MemberDescription member in group.Members)
            {
                foreach (TopicPartition partition in member.Assignment)
                    owners[partition] = member;
            }
        }

        public WatchedPosition[] Positions(IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions) =>
            [
                .. from id in latest.Keys.Union(owners.Keys)
                where partitions.ContainsKey(id)
                let offset = latest.TryGetValue(id, out long committed) ? committed : partitions[id].RecentStart ?? partitions[id].End
                orderby id.Topic, id.Partition
                select new WatchedPosition(id, offset, owners.GetValueOrDefault(id))
                {
                    IsCommitted = latest.ContainsKey(id),
                    // After the first commit it is unknown from where it has come.
                    Advance = latest.ContainsKey(id) ? offset - first!.GetValueOrDefault(id, offset - 1) : 0,
                },
            ];
    }
}
