using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Sends the requests of a member of a share group over one connection, and keeps its session.</summary>
internal sealed class ShareMember(RawClient client, string groupId, string memberId)
{
    private int epoch;

    /// <summary>Gets the message of the last acknowledgement's error.</summary>
    public string? Message { get; private set; }

    public static async Task<ShareMember> ConnectAsync(NodeWorld world, string memberId, string groupId = "g") =>
        new(await world.ConnectAsync(), groupId, memberId);

    /// <summary>Begins the state of a topic's partitions, as the group coordinator does for a new subscription.</summary>
    public static async Task InitializeAsync(NodeWorld world, Uuid topic, long start = 0, int partitions = 1, string groupId = "g")
    {
        RawClient client = await world.ConnectAsync();
        var lookup = new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [$"{groupId}:{topic}:0"] };
        while ((await client.AskAsync(lookup, 6)).Coordinators[0].ErrorCode != 0)
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        var request = new InitializeShareGroupStateRequest { GroupId = groupId, Topics = [new() { TopicId = topic }] };
        for (int i = 0; i < partitions; i++)
            request.Topics[0].Partitions.Add(new() { Partition = i, StartOffset = start });
        InitializeShareGroupStateResponse response = await client.AskAsync(request, 0);
        Assert.All(response.Results[0].Partitions, static result => Assert.Equal(0, result.ErrorCode));
    }

    public Task<ShareFetchResponse> FetchAsync(
        Uuid topic,
        int maxWaitMs = 0,
        int records = 100,
        bool isExact = false,
        (long First, long Last, sbyte Type)[]? acknowledged = null,
        int partitions = 1
    )
    {
        ShareFetchRequest request = Request(maxWaitMs, records, isExact);
        ShareFetchRequest.FetchPartition partition = new();
        foreach ((long first, long last, sbyte type) in acknowledged ?? [])
            partition.AcknowledgementBatches.Add(
                new()
                {
                    FirstOffset = first,
                    LastOffset = last,
                    AcknowledgeTypes = [type],
                }
            );
        request.Topics.Add(new() { TopicId = topic, Partitions = [partition] });
        for (int i = 1; i < partitions; i++)
            request.Topics[0].Partitions.Add(new() { PartitionIndex = i });
        return AskAsync(request);
    }

    public async Task<ShareFetchResponse> AskAsync(ShareFetchRequest request)
    {
        ShareFetchResponse response = await client.AskAsync(request, 2);
        if (response.ErrorCode == 0)
            epoch++;
        return response;
    }

    public ShareFetchRequest Request(int maxWaitMs, int records = 100, bool isExact = false) =>
        new()
        {
            GroupId = groupId,
            MemberId = memberId,
            ShareSessionEpoch = epoch,
            MaxWaitMs = maxWaitMs,
            MinBytes = 1,
            MaxBytes = 1_000_000,
            MaxRecords = records,
            BatchSize = records,
            ShareAcquireMode = isExact ? (sbyte)1 : (sbyte)0,
        };

    /// <summary>Acknowledges records, and returns the error of the request or the partition.</summary>
    public async Task<ErrorCode> AcknowledgeAsync(
        Uuid topic,
        long first,
        long last,
        sbyte type = 1,
        bool isFinal = false,
        int partition = 0,
        string? cause = null
    )
    {
        var request = new ShareAcknowledgeRequest
        {
            GroupId = groupId,
            MemberId = memberId,
            ShareSessionEpoch = isFinal ? -1 : epoch,
            IsRenewAck = type == 4,
            Topics =
            [
                new()
                {
                    TopicId = topic,
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = partition,
                            AcknowledgementBatches =
                            [
                                new()
                                {
                                    FirstOffset = first,
                                    LastOffset = last,
                                    AcknowledgeTypes = [type],
                                    Cause = cause,
                                },
                            ],
                        },
                    ],
                },
            ],
        };
        ShareAcknowledgeResponse response = await client.AskAsync(request, 2);
        Message = response.ErrorMessage;
        if (response.ErrorCode != 0)
            return (ErrorCode)response.ErrorCode;
        epoch = isFinal ? 0 : epoch + 1;
        Message = response.Responses[0].Partitions[0].ErrorMessage;
        return (ErrorCode)response.Responses[0].Partitions[0].ErrorCode;
    }

    public ValueTask CloseAsync() => client.CloseAsync();

    /// <summary>Returns the acquired records as text: <c>0-4 x1</c>.</summary>
    public static string Acquired(ShareFetchResponse response) =>
        string.Join(
            ", ",
            response
                .Responses.SelectMany(static topic => topic.Partitions)
                .SelectMany(static partition => partition.AcquiredRecords)
                .Select(static records => $"{records.FirstOffset}-{records.LastOffset} x{records.DeliveryCount}")
        );
}
