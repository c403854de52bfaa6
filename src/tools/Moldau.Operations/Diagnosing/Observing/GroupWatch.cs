using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Alerts;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Operations.Tables;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Looks at the members and offsets of groups several times, and measures how far they are behind.</summary>
internal sealed class GroupWatch(Probe probe, DoctorOptions options)
{
    private const int ParallelGroups = 64;

    // The offsets and assigned partitions of all groups, which decide the memory of an examination.
    private const int PositionsMax = 500_000;

    private readonly ConcurrentDictionary<string, History> groups = new(StringComparer.Ordinal);

    private IClusterAccess Cluster => probe.Cluster;

    /// <summary>Finds the groups, and takes the first look.</summary>
    public async Task BeginAsync()
    {
        GroupListing[] found = await probe.FromEachAsync("the groups", broker =>
            Cluster.Admin.Groups.FindAtAsync(broker, new GroupFilter(), Cluster.Cancellation)
        );
        // The groups of tables and of 'moldau topic copy' have no members, or no offsets, on purpose. Tables have rules of their own.
        found = Array.FindAll(found, static group => !TableWorkerGroup.IsOwn(group.Id) && !CopyGroup.IsOwn(group.Id));
        long begun = Cluster.Time.GetTimestamp();
        int examined = 0,
            positions = 0;
        foreach (GroupListing[] chunk in found.OrderBy(static each => each.State == "Empty").Chunk(ParallelGroups))
        {
            // One broker that hangs must not take the time of the others.
            if (positions > PositionsMax || Cluster.Time.GetElapsedTime(begun) > Cluster.Timeout * 2)
                break;
            foreach (GroupListing group in chunk)
                groups[group.Id] = new History(group.Coordinator);
            await LookAsync(chunk.Select(static each => each.Id));
            examined += chunk.Length;
            positions += chunk.Sum(each => groups.GetValueOrDefault(each.Id)?.Size ?? 0);
        }

        if (examined < found.Length)
            probe.Skip(
                Numbers.Of(found.Length - examined, "group"),
                $"groups are examined for twice the timeout and up to {Numbers.Of(PositionsMax)} offsets, those with members first"
            );
    }

    /// <summary>Takes another look at some groups, or at all. One that fails is not examined any further.</summary>
    public async Task LookAsync(IEnumerable<string>? only = null)
    {
        foreach (string[] chunk in (only ?? groups.Keys).Where(groups.ContainsKey).Distinct().ToArray().Chunk(ParallelGroups))
            await Task.WhenAll(chunk.Select(LookAsync));
    }

    /// <summary>Returns the groups as they were at the last look.</summary>
    public async Task<IReadOnlyList<WatchedGroup>> ReadAsync(IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions)
    {
        (History Group, WatchedPosition[] Positions)[] all =
        [
            .. groups
                .ToArray()
                .OrderBy(static each => each.Key, StringComparer.Ordinal)
                .Select(each => (each.Value, each.Value.Positions(partitions))),
        ];
        Dictionary<RecordPlace, Backlog> backlogs = await FirstUnread.MeasureAsync(
            Cluster,
            all.SelectMany(static each => each.Positions).SelectMany(static each => (RecordPlace[])[StartOf(each), FrontOf(each)]),
            partitions.ToDictionary(static each => each.Key, static each => each.Value.End),
            StartsOf(partitions)
        );
        // Without the permission to read, or if there was no time for it, a search by time tells whether the record is old.
        Dictionary<TopicPartition, long> young = await probe.SearchAsync(
            Cluster.Time.GetUtcNow() - options.Behind,
            backlogs.Where(static each => each.Value.Seconds is null).Select(static each => each.Key.Partition).Distinct()
        );
        IReadOnlyList<WatchedGroup> watched = await WithoutUnreadableAsync(
            [
                .. all.Select(each => new WatchedGroup(
                    [.. each.Group.Looks],
                    [.. each.Positions.Select(position => Measured(position, each.Group))],
                    Cluster.Time.GetElapsedTime(each.Group.Begun, each.Group.LookedAt).TotalSeconds
                )),
            ],
            partitions
        );
        NoteUnknownLag(watched, partitions);
        return watched;

        // One slow job does not put a share group behind, but retention deletes its oldest record first.
        WatchedPosition Measured(WatchedPosition position, History group)
        {
            WatchedPosition measured = Measure(position, group, backlogs[FrontOf(position)], partitions[position.Partition], young);
            return position.Finished == 0 ? measured : measured with { Seconds = backlogs[StartOf(position)].Seconds ?? measured.Seconds };
        }
    }

    private static RecordPlace StartOf(WatchedPosition position) => new(position.Partition, position.Offset);

    // Where the group would be if it had finished its records in order.
    private static RecordPlace FrontOf(WatchedPosition position) => new(position.Partition, position.Offset + position.Finished);

    // Without a commit the rules judge only the records of the last minutes. Older ones may be unread too, or skipped on purpose.
    private void NoteUnknownLag(IReadOnlyList<WatchedGroup> watched, IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions)
    {
        string[] unknown =
        [
            .. from each in watched
            where each.Positions.Any(one => !one.IsCommitted && one.Offset > partitions[one.Partition].Start)
            let lag = LagText.Of(WatchedPosition.Sum(each.Positions))
            select $"{each.Id} ({lag} {(lag == "1" ? "record" : "records")})",
        ];
        if (unknown.Length > 0)
            probe.Skip(
                $"the lag of {(unknown.Length == 1 ? "group" : "groups")} {Phrases.List(unknown)}",
                "assigned partitions have no committed offset"
            );
    }

    private static Dictionary<TopicPartition, long> StartsOf(IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions) =>
        partitions.ToDictionary(static each => each.Key, static each => each.Value.Start);

    private WatchedPosition Measure(
        WatchedPosition position,
        History group,
        Backlog backlog,
        WatchedPartition log,
        Dictionary<TopicPartition, long> young
    )
    {
        long records = backlog.Records ?? 0;
        // A single offset may be the marker of a transaction.
        bool isOld = young.TryGetValue(position.Partition, out long first) && (first < 0 ? records : first - position.Offset) > 1;
        long seconds = backlog.Seconds ?? (isOld && records > 0 ? (long)Math.Ceiling(options.Behind.TotalSeconds) : 0);
        // What was written during the examination has not waited for longer, however old its timestamps are, as in an import.
        if (position.Offset >= log.End - log.Written)
            seconds = Math.Min(seconds, (long)Cluster.Time.GetElapsedTime(group.Begun, group.LookedAt).TotalSeconds);
        return position with
        {
            Lag = records,
            Total = position.IsCommitted ? LagSum.Of(backlog.Records) : LagSum.WithoutCommit(log.Start, log.End),
            Seconds = seconds,
            IsBehind = records > position.Waiting && seconds >= ThresholdOf(group.Looks[^1]),
        };
    }

    // A reader of committed records gets no aborted ones, and so may commit no offset beyond them. It is not stuck there.
    private async Task<IReadOnlyList<WatchedGroup>> WithoutUnreadableAsync(
        WatchedGroup[] all,
        IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions
    )
    {
        Dictionary<TopicPartition, long> ends = partitions.ToDictionary(
            static each => each.Key,
            static each => each.Value.HeldAt ?? each.Value.End
        );
        bool Rests(WatchedPosition each) => each is { IsBehind: true, Advance: 0 } && each.Offset <= ends[each.Partition];
        Dictionary<RecordPlace, Backlog> committed = await FirstUnread.MeasureAsync(
            Cluster,
            all.SelectMany(static each => each.Positions).Where(Rests).Select(static each => new RecordPlace(each.Partition, each.Offset)),
            ends,
            StartsOf(partitions),
            isolation: IsolationLevel.ReadCommitted
        );
        return [.. all.Select(group => group with { Positions = [.. group.Positions.Select(Checked)] })];

        WatchedPosition Checked(WatchedPosition each) =>
            !Rests(each) || committed[new RecordPlace(each.Partition, each.Offset)].Records > 0 ? each
            : partitions[each.Partition].HeldAt is null ? each with { IsBehind = false }
            : each with { IsHeld = true };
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
        History history = groups[id];
        // The permission to describe the cluster lists all groups. The names of those that a user may not describe are not for him.
        if (await probe.TryAsync(history.Coordinator, "some groups", () => AddLookAsync(id, history)) is null)
            groups.TryRemove(id, out _);
    }

    private async Task<History> AddLookAsync(string id, History history)
    {
        try
        {
            GroupDescription group = await DescribedGroup.FindAsync(Cluster, id);
            history.Add(group, await OffsetsAsync(group), Cluster.Time.GetTimestamp());
            return history;
        }
        catch (KafkaException e) when (AccessErrors.IsRefusal(e.Code))
        {
            throw new KafkaException(e.Code, "this user lacks Describe on them", e);
        }
    }

    private async Task<Dictionary<TopicPartition, Progress>> OffsetsAsync(GroupDescription group) =>
        group.Type == GroupPositions.ShareType
            ? (await Cluster.Admin.ShareGroups.AllOffsetsAsync(group.Id, static () => { }, Cluster.Cancellation))
                .Where(static each => each.StartOffset >= 0)
                .ToDictionary(
                    static each => each.Partition,
                    static each => new Progress(each.StartOffset, each.Finished ?? 0, each.Waiting ?? 0)
                )
            : (await Cluster.Admin.Groups.OffsetsAsync(group.Id, cancellation: Cluster.Cancellation))
                .Where(static each => each.Offset >= 0)
                .ToDictionary(static each => each.Partition, static each => new Progress(each.Offset));

    private readonly record struct Progress(long Offset, int Finished = 0, int Waiting = 0)
    {
        public long Front => Offset + Finished;
    }

    private sealed class History(int coordinator)
    {
        // The first ones and the latest are enough to see that a group does not settle.
        private const int LooksMax = 100;

        private readonly Dictionary<TopicPartition, MemberDescription> owners = [];
        private Dictionary<TopicPartition, Progress>? first;
        private Dictionary<TopicPartition, Progress> latest = [];

        public int Coordinator => coordinator;

        public int Size => Math.Max(latest.Count, owners.Count);

        public long Begun { get; private set; }

        public long LookedAt { get; private set; }

        public List<GroupDescription> Looks { get; } = [];

        public void Add(GroupDescription group, Dictionary<TopicPartition, Progress> offsets, long now)
        {
            if (Looks.Count == LooksMax)
                Looks.RemoveAt(LooksMax - 1);
            Looks.Add(group);
            (latest, LookedAt) = (offsets, now);
            if (first is null)
                (first, Begun) = (offsets, now);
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
                let now = latest.TryGetValue(id, out Progress committed) ? committed : new Progress(Assumed(partitions[id]))
                orderby id.Topic, id.Partition
                select new WatchedPosition(id, now.Offset, owners.GetValueOrDefault(id))
                {
                    IsCommitted = latest.ContainsKey(id),
                    // After the first commit it is unknown from where it has come.
                    Advance = latest.ContainsKey(id) ? now.Front - first!.GetValueOrDefault(id, new Progress(now.Front - 1)).Front : 0,
                    Finished = now.Finished,
                    Waiting = now.Waiting,
                },
            ];

        // Without a commit, the member has got no further than a transaction that was open all the time.
        private static long Assumed(WatchedPartition log) => Math.Min(log.RecentStart ?? log.End, log.HeldAt ?? long.MaxValue);
    }
}
