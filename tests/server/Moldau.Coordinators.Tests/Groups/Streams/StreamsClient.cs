using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using TaskIds = Moldau.Protocol.Messages.StreamsGroupHeartbeatRequest.TaskIds;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>
/// Represents a thread of an application as Kafka Streams behaves: it gives up tasks at once, and tells the coordinator with its next heartbeat.
/// </summary>
internal sealed class StreamsClient(ShardDriver driver, string memberId, string? instance = null, string groupId = "g")
{
    private bool hasToTellTasks,
        isAnswerLost;

    public ShardDriver Driver { get; set; } = driver;

    public string MemberId { get; set; } = memberId;

    public string ProcessId { get; set; } = $"process-{memberId}";

    public int Epoch { get; set; }

    public int EndpointEpoch { get; set; } = -1;

    public int RebalanceTimeoutMs { get; set; } = 60_000;

    public short ApiVersion { get; set; } = 1;

    public bool WantsShutdown { get; set; }

    public StreamsGroupHeartbeatRequest.Endpoint? Endpoint { get; set; }

    public Dictionary<string, string> Tags { get; } = [];

    public Func<StreamsGroupHeartbeatRequest.TopologyEntry> Topology { get; set; } = () => Counting();

    /// <summary>Gets or sets the tasks that the client runs.</summary>
    public HashSet<TaskInRole> Owned { get; set; } = [];

    /// <summary>Gets the last answer without an error.</summary>
    public StreamsHeartbeatAnswer? Answer { get; private set; }

    public string Active => Text(TaskRole.Active);

    public string Standby => Text(TaskRole.Standby);

    /// <summary>Gets the codes of the states that the last answer had.</summary>
    public IEnumerable<int> Statuses => Answer!.Response.Status!.Select(static status => (int)status.StatusCode);

    /// <summary>Returns a topology that reads the topic "in" and keeps its state in a changelog topic.</summary>
    public static StreamsGroupHeartbeatRequest.TopologyEntry Counting(int epoch = 0, string source = "in") =>
        new()
        {
            Epoch = epoch,
            Subtopologies =
            [
                new()
                {
                    SubtopologyId = "0",
                    SourceTopics = [source],
                    StateChangelogTopics = [new() { Name = "app-count-changelog" }],
                },
            ],
        };

    /// <summary>Sends a heartbeat and follows its answer. Returns the error.</summary>
    public ErrorCode Beat(bool isComplete = false) => Follow(Driver.Answer<StreamsHeartbeatAnswer>(Send(isComplete)));

    public ReplyToken Send(bool isComplete = false)
    {
        // After a timeout or an error the client does not know what the coordinator knows.
        bool tellsAll = isComplete || Epoch == 0 || isAnswerLost;
        bool tellsTasks = tellsAll || hasToTellTasks;
        var request = new StreamsGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = MemberId,
            MemberEpoch = Epoch,
            EndpointInformationEpoch = EndpointEpoch,
            InstanceId = instance,
            RebalanceTimeoutMs = tellsAll ? RebalanceTimeoutMs : -1,
            Topology = Epoch == 0 ? Topology() : null,
            ProcessId = tellsAll ? ProcessId : null,
            UserEndpoint = tellsAll ? Endpoint : null,
            ClientTags = tellsAll
                ? [.. Tags.Select(static tag => new StreamsGroupHeartbeatRequest.KeyValue { Key = tag.Key, Value = tag.Value })]
                : null,
            ActiveTasks = tellsTasks ? Write(TaskRole.Active) : null,
            StandbyTasks = tellsTasks ? Write(TaskRole.Standby) : null,
            WarmupTasks = tellsTasks ? Write(TaskRole.WarmUp) : null,
            ShutdownApplication = WantsShutdown,
        };
        (hasToTellTasks, isAnswerLost) = (false, true);
        return Send(request);
    }

    public ReplyToken Send(StreamsGroupHeartbeatRequest request)
    {
        Assert.Null(StreamsRequestCheck.Refuse(request));
        return Driver.Ask(
            (shard, now, token) =>
                shard.Streams.StreamsGroupHeartbeat(now, request, new RequestOrigin("app", "/127.0.0.1", ApiVersion), token)
        );
    }

    public ErrorCode Follow(StreamsHeartbeatAnswer answer)
    {
        StreamsGroupHeartbeatResponse response = answer.Response;
        var error = (ErrorCode)response.ErrorCode;
        isAnswerLost = error != ErrorCode.None;
        if (error is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
            (Epoch, Owned) = (0, []);
        if (error != ErrorCode.None)
            return error;
        (Answer, Epoch, EndpointEpoch) = (answer, response.MemberEpoch, response.EndpointInformationEpoch);
        if (response.ActiveTasks is null)
            return error;
        Owned =
        [
            .. Read(response.ActiveTasks, TaskRole.Active),
            .. Read(response.StandbyTasks!, TaskRole.Standby),
            .. Read(response.WarmupTasks!, TaskRole.WarmUp),
        ];
        hasToTellTasks = true;
        return error;
    }

    /// <summary>Leaves for good, or for a while.</summary>
    public ErrorCode Leave(int epoch = -1)
    {
        ReplyToken token = Send(
            new StreamsGroupHeartbeatRequest
            {
                GroupId = groupId,
                MemberId = MemberId,
                MemberEpoch = epoch,
                InstanceId = instance,
                ShutdownApplication = WantsShutdown,
            }
        );
        (Epoch, Owned) = (0, []);
        return (ErrorCode)Driver.Answer<StreamsHeartbeatAnswer>(token).Response.ErrorCode;
    }

    /// <summary>Sends heartbeats for all members until nothing changes.</summary>
    public static void Settle(params StreamsClient[] clients)
    {
        for (int round = 0; round < 20; round++)
        {
            string before = State(clients);
            foreach (StreamsClient client in clients)
                Assert.Equal(ErrorCode.None, client.Beat());
            clients[0].Driver.Advance(5_000);
            if (round > 0 && State(clients) == before)
                return;
        }

        Assert.Fail($"not settled: {State(clients)}");
    }

    private static string State(StreamsClient[] clients) =>
        string.Join(' ', clients.Select(static client => $"{client.MemberId}@{client.Epoch}:{client.Active}/{client.Standby}"));

    private static IEnumerable<TaskInRole> Read(MessageArray<StreamsGroupHeartbeatResponse.TaskIds> tasks, TaskRole role) =>
        tasks.SelectMany(ids => ids.Partitions.Select(partition => new TaskInRole(new TaskId(ids.SubtopologyId, partition), role)));

    private string Text(TaskRole role) =>
        string.Join(
            ',',
            Owned
                .Where(task => task.Role == role)
                .Select(static task => $"{task.Task.Subtopology}_{task.Task.Partition}")
                .Order(StringComparer.Ordinal)
        );

    private MessageArray<TaskIds> Write(TaskRole role) =>
        [
            .. Owned
                .Where(task => task.Role == role)
                .GroupBy(static task => task.Task.Subtopology)
                .Select(static subtopology => new TaskIds
                {
                    SubtopologyId = subtopology.Key,
                    Partitions = [.. subtopology.Select(static task => task.Task.Partition)],
                }),
        ];
}
