using System.Globalization;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups;

/// <summary>
/// A thread of an application of Kafka Streams, as far as the group protocol goes: it sends a topology of two parts, runs the tasks that it is
/// assigned, commits their offsets, and takes its time to give tasks up.
/// </summary>
internal sealed class StreamsThread(SimulatedProcess process, ClusterLedger ledger, string group, string topic)
    : NodeClient(process, ledger)
{
    /// <summary>The part of the topology that reads the topic. The other one reads what this one writes.</summary>
    public const string Reading = "0";

    private const string Storing = "1";
    private const short HeartbeatVersion = 1,
        OffsetsVersion = 9,
        Replicas = 3;

    private readonly SortedDictionary<int, long> positions = []; // of the active tasks that read the topic
    private Tasks assigned = Tasks.None,
        running = Tasks.None;
    private string memberId = NewId(process);
    private int epoch;

    /// <summary>Gets whether it may leave, and take its time.</summary>
    public required Func<bool> IsQuiet { get; init; }

    public async Task RunAsync()
    {
        while (true)
        {
            TimeSpan pause = default;
            await AttemptAsync(async () => pause = await BeatAsync());
            if (epoch > 0)
                await AttemptAsync(WorkAsync);
            await Process.Scheduler.Delay(pause);
            if (!IsQuiet() && Random.Chance(30))
                await AttemptAsync(LeaveAsync);
        }
    }

    private async Task<TimeSpan> BeatAsync()
    {
        StreamsGroupHeartbeatResponse response = await AskAsync(epoch == 0 ? Joining() : Staying(), HeartbeatVersion);
        var error = (ErrorCode)response.ErrorCode;
        if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.GroupIdNotFound)
        {
            Forget();
            return TimeSpan.Zero;
        }

        if (Requests.IsTransient(error))
            throw new IOException(error.KafkaName());
        if (error != ErrorCode.None)
            throw new BrokenPromiseException($"{Name} may not be in group {group}: {error.KafkaName()} {response.ErrorMessage}");
        epoch = response.MemberEpoch;
        if (response.ActiveTasks is not null)
            assigned = new Tasks(response.ActiveTasks, response.StandbyTasks!, response.WarmupTasks!);
        if (IsQuiet() || Random.Chance(700))
            running = assigned;
        return TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
    }

    private StreamsGroupHeartbeatRequest Staying() =>
        new()
        {
            GroupId = group,
            MemberId = memberId,
            MemberEpoch = epoch,
            ActiveTasks = Tasks.Write(running.Active),
            StandbyTasks = Tasks.Write(running.Standby),
            WarmupTasks = Tasks.Write(running.WarmUp),
        };

    private StreamsGroupHeartbeatRequest Joining() =>
        new()
        {
            GroupId = group,
            MemberId = memberId,
            MemberEpoch = 0,
            ProcessId = Name,
            RebalanceTimeoutMs = 10_000,
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            Topology = new()
            {
                Subtopologies =
                [
                    new()
                    {
                        SubtopologyId = Reading,
                        SourceTopics = [topic],
                        RepartitionSinkTopics = [$"{group}-by-key-repartition"],
                    },
                    new()
                    {
                        SubtopologyId = Storing,
                        RepartitionSourceTopics = [Internal("by-key-repartition")],
                        StateChangelogTopics = [Internal("store-changelog")],
                    },
                ],
            },
        };

    private StreamsGroupHeartbeatRequest.TopicInfo Internal(string name) =>
        new() { Name = $"{group}-{name}", ReplicationFactor = Replicas };

    private async Task LeaveAsync()
    {
        if (epoch > 0)
            await AskAsync(
                new StreamsGroupHeartbeatRequest
                {
                    GroupId = group,
                    MemberId = memberId,
                    MemberEpoch = -1,
                },
                HeartbeatVersion
            );
        Forget();
        memberId = NewId(Process);
        await Process.Scheduler.Delay(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3)));
    }

    private static string NewId(SimulatedProcess process) =>
        string.Create(CultureInfo.InvariantCulture, $"{process.Host.Name}-{process.Random.Next():x}");

    private void Forget()
    {
        epoch = 0;
        assigned = running = Tasks.None;
        positions.Clear();
    }

    // Reads on from the committed offsets, and commits.
    private async Task WorkAsync()
    {
        int[] partitions = [.. running.Active.Where(static task => task.Subtopology == Reading).Select(static task => task.Partition)];
        foreach (int lost in positions.Keys.Except(partitions).ToList())
            positions.Remove(lost);
        int[] taken = [.. partitions.Except(positions.Keys)];
        if (taken.Length > 0)
            await FindPositionsAsync(taken);
        if (positions.Count == 0)
            return;
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = memberId,
            GenerationIdOrMemberEpoch = epoch,
        };
        OffsetCommitRequest.OffsetCommitRequestTopic committed = request.Topics.Add();
        committed.Name = topic;
        foreach (int partition in positions.Keys.ToList())
        {
            OffsetCommitRequest.OffsetCommitRequestPartition entry = committed.Partitions.Add();
            (entry.PartitionIndex, entry.CommittedOffset, entry.CommittedMetadata) = (partition, ++positions[partition], "");
        }

        await AskAsync(request, OffsetsVersion);
    }

    private async Task FindPositionsAsync(int[] partitions)
    {
        var request = new OffsetFetchRequest { RequireStable = true };
        OffsetFetchRequest.OffsetFetchRequestGroup asked = request.Groups.Add();
        (asked.GroupId, asked.MemberId, asked.MemberEpoch) = (group, memberId, epoch);
        asked.Topics = [new() { Name = topic, PartitionIndexes = [.. partitions] }];
        OffsetFetchResponse response = await AskAsync(request, OffsetsVersion);
        if (response.Groups[0].ErrorCode != 0)
            return;
        foreach (var partition in response.Groups[0].Topics[0].Partitions.Where(static partition => partition.ErrorCode == 0))
            positions[partition.PartitionIndex] = Math.Max(0, partition.CommittedOffset);
    }

    /// <summary>The tasks of a member, by the role in which it runs them.</summary>
    private sealed record Tasks(
        IReadOnlyList<(string Subtopology, int Partition)> Active,
        IReadOnlyList<(string Subtopology, int Partition)> Standby,
        IReadOnlyList<(string Subtopology, int Partition)> WarmUp
    )
    {
        private static readonly IReadOnlyList<(string Subtopology, int Partition)> Nothing = [];

        public static readonly Tasks None = new(Nothing, Nothing, Nothing);

        public Tasks(
            MessageArray<StreamsGroupHeartbeatResponse.TaskIds> active,
            MessageArray<StreamsGroupHeartbeatResponse.TaskIds> standby,
            MessageArray<StreamsGroupHeartbeatResponse.TaskIds> warmUp
        )
            : this(Read(active), Read(standby), Read(warmUp)) { }

        public static MessageArray<StreamsGroupHeartbeatRequest.TaskIds> Write(IEnumerable<(string Subtopology, int Partition)> tasks) =>
            [
                .. tasks
                    .GroupBy(static task => task.Subtopology, static task => task.Partition)
                    .Select(static each => new StreamsGroupHeartbeatRequest.TaskIds { SubtopologyId = each.Key, Partitions = [.. each] }),
            ];

        private static List<(string, int)> Read(MessageArray<StreamsGroupHeartbeatResponse.TaskIds> tasks) =>
            [.. tasks.SelectMany(static each => each.Partitions.Select(partition => (each.SubtopologyId, partition)))];
    }
}
