using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Represents the coordinator and the leaders of a share group with one member, which gets all partitions of its topics.</summary>
internal sealed class ScriptedShares(ScriptedCluster cluster, TimeProvider time)
{
    private const int FirstEpoch = 0,
        LastEpoch = -1;
    private const sbyte Release = 2,
        Renew = 4;
    private readonly Dictionary<int, Session> sessions = [];
    private readonly Dictionary<(Uuid Topic, int Partition, long Offset), Delivery> deliveries = [];
    private string[] subscribed = [];

    /// <summary>Gets or sets how long a record is locked.</summary>
    public TimeSpan LockDuration { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets the errors of the next acknowledgements, one for each partition in a request.</summary>
    public Queue<ErrorCode> AcknowledgementErrors { get; } = [];

    /// <summary>Gets the errors of the next requests to leaders.</summary>
    public Queue<ErrorCode> RequestErrors { get; } = [];

    /// <summary>Gets the acknowledgements that the leaders have accepted.</summary>
    public List<(int Partition, long Offset, sbyte Type)> Acknowledged { get; } = [];

    /// <summary>Gets the number of records that are locked.</summary>
    public int Locked => deliveries.Values.Count(IsLocked);

    public IResponse? Answer(int broker, IRequest request) =>
        request switch
        {
            ShareGroupHeartbeatRequest heartbeat => Assign(heartbeat),
            ShareFetchRequest fetch => Fetch(broker, fetch),
            ShareAcknowledgeRequest acknowledge => Acknowledge(broker, acknowledge),
            _ => null,
        };

    private ShareGroupHeartbeatResponse Assign(ShareGroupHeartbeatRequest request)
    {
        subscribed = request.SubscribedTopicNames is { } names ? [.. names] : subscribed;
        var response = new ShareGroupHeartbeatResponse
        {
            MemberId = request.MemberId,
            MemberEpoch = request.MemberEpoch < 0 ? request.MemberEpoch : 1,
            HeartbeatIntervalMs = 5000,
            Assignment = new ShareGroupHeartbeatResponse.AssignmentEntry(),
        };
        foreach (string topic in subscribed)
        {
            ShareGroupHeartbeatResponse.TopicPartitionsEntry entry = response.Assignment.TopicPartitions.Add();
            entry.TopicId = cluster.Topics[topic].Id;
            entry.Partitions = [.. Enumerable.Range(0, cluster.Topics[topic].Partitions.Length)];
        }

        return response;
    }

    private ShareFetchResponse Fetch(int broker, ShareFetchRequest request)
    {
        var response = new ShareFetchResponse { AcquisitionLockTimeoutMs = (int)LockDuration.TotalMilliseconds };
        response.ErrorCode = (short)Continue(broker, request.ShareSessionEpoch);
        if (response.ErrorCode != 0)
            return response;
        Session session = sessions[broker];
        foreach (ShareFetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
            session.Partitions.RemoveWhere(partition => partition.Topic == topic.TopicId && topic.Partitions.Contains(partition.Partition));
        Dictionary<(Uuid, int), ErrorCode> acknowledged = [];
        foreach (ShareFetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (ShareFetchRequest.FetchPartition partition in topic.Partitions)
            {
                session.Partitions.Add((topic.TopicId, partition.PartitionIndex));
                if (partition.AcknowledgementBatches.Count > 0)
                    acknowledged[(topic.TopicId, partition.PartitionIndex)] = Store(
                        broker,
                        topic.TopicId,
                        partition.PartitionIndex,
                        partition.AcknowledgementBatches.Select(static range =>
                            (range.FirstOffset, range.LastOffset, range.AcknowledgeTypes[0])
                        )
                    );
            }
        }

        int left = request.ShareAcquireMode == 1 ? request.MaxRecords : int.MaxValue;
        foreach ((Uuid topic, int number) in session.Partitions.Order())
        {
            var data = new ShareFetchResponse.PartitionData
            {
                PartitionIndex = number,
                AcknowledgeErrorCode = (short)acknowledged.GetValueOrDefault((topic, number)),
            };
            if (PartitionOf(topic, number).Leader != broker)
                data.ErrorCode = (short)ErrorCode.NotLeaderOrFollower;
            else
                Acquire(topic, number, data, ref left);
            if (data.ErrorCode == 0 && data.AcquiredRecords.Count == 0 && !acknowledged.ContainsKey((topic, number)))
                continue;
            ShareFetchResponse.ShareFetchableTopicResponse entry = response.Responses.Add();
            entry.TopicId = topic;
            entry.Partitions.Add(data);
        }

        return response;
    }

    private ShareAcknowledgeResponse Acknowledge(int broker, ShareAcknowledgeRequest request)
    {
        var response = new ShareAcknowledgeResponse { ErrorCode = (short)Continue(broker, request.ShareSessionEpoch) };
        if (response.ErrorCode != 0)
            return response;
        foreach (ShareAcknowledgeRequest.AcknowledgeTopic topic in request.Topics)
        {
            ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse entry = response.Responses.Add();
            entry.TopicId = topic.TopicId;
            foreach (ShareAcknowledgeRequest.AcknowledgePartition partition in topic.Partitions)
            {
                ShareAcknowledgeResponse.PartitionData data = entry.Partitions.Add();
                data.PartitionIndex = partition.PartitionIndex;
                data.ErrorCode = (short)Store(
                    broker,
                    topic.TopicId,
                    partition.PartitionIndex,
                    partition.AcknowledgementBatches.Select(static range =>
                        (range.FirstOffset, range.LastOffset, range.AcknowledgeTypes[0])
                    )
                );
            }
        }

        return response;
    }

    private ErrorCode Continue(int broker, int epoch)
    {
        if (RequestErrors.TryDequeue(out ErrorCode error))
            return error;
        if (epoch == FirstEpoch)
            sessions[broker] = new Session();
        if (!sessions.TryGetValue(broker, out Session? session))
            return ErrorCode.ShareSessionNotFound;
        if (epoch == LastEpoch)
            sessions.Remove(broker);
        else if (epoch != session.Epoch++)
            return ErrorCode.InvalidShareSessionEpoch;
        return ErrorCode.None;
    }

    private void Acquire(Uuid topic, int number, ShareFetchResponse.PartitionData data, ref int left)
    {
        ScriptedPartition partition = PartitionOf(topic, number);
        for (long offset = 0; offset < partition.End && left > 0; offset++)
        {
            Delivery? earlier = deliveries.GetValueOrDefault((topic, number, offset));
            if (earlier is { IsFinished: true } || IsLocked(earlier))
                continue;
            var delivery = new Delivery((earlier?.Count ?? 0) + 1, time.GetTimestamp(), IsFinished: false);
            deliveries[(topic, number, offset)] = delivery;
            left--;
            data.AcquiredRecords.Add(
                new ShareFetchResponse.AcquiredRecordsEntry
                {
                    FirstOffset = offset,
                    LastOffset = offset,
                    DeliveryCount = (short)delivery.Count,
                }
            );
        }

        if (data.AcquiredRecords.Count > 0)
            data.Records = new RecordBytes(partition.Read(data.AcquiredRecords[0].FirstOffset, int.MaxValue));
    }

    private ErrorCode Store(int broker, Uuid topic, int number, IEnumerable<(long First, long Last, sbyte Type)> ranges)
    {
        if (AcknowledgementErrors.TryDequeue(out ErrorCode error))
            return error;
        if (PartitionOf(topic, number).Leader != broker)
            return ErrorCode.NotLeaderOrFollower;
        foreach ((long first, long last, sbyte type) in ranges)
        {
            for (long offset = first; offset <= last; offset++)
            {
                Delivery delivery = deliveries[(topic, number, offset)];
                if (!IsLocked(delivery))
                    return ErrorCode.InvalidRecordState;
                Acknowledged.Add((number, offset, type));
                deliveries[(topic, number, offset)] = type switch
                {
                    Release => delivery with { LockedAt = null },
                    Renew => delivery with { LockedAt = time.GetTimestamp() },
                    _ => delivery with { LockedAt = null, IsFinished = true },
                };
            }
        }

        return ErrorCode.None;
    }

    private bool IsLocked(Delivery? delivery) => delivery?.LockedAt is { } since && time.GetElapsedTime(since) < LockDuration;

    private ScriptedPartition PartitionOf(Uuid topic, int number) =>
        cluster.Topics.Values.Single(each => each.Id == topic).Partitions[number];

    private sealed record Delivery(int Count, long? LockedAt, bool IsFinished);

    private sealed class Session
    {
        public int Epoch { get; set; }

        public HashSet<(Uuid Topic, int Partition)> Partitions { get; } = [];
    }
}
